---
- name: Install the server of another release
  vars:
    etcd_cache: "{{ lookup('ansible.builtin.env', 'HOME') }}/.cache/foundation-testbed/etcd-{{ etcd_release }}"
  block:
    - name: Fetch the release from conda-forge with micromamba, on the controller
      ansible.builtin.command:
        argv: [micromamba, create, --yes, --override-channels, --channel=conda-forge, "--prefix={{ etcd_cache }}", "etcd={{ etcd_release }}"]
        creates: "{{ etcd_cache }}/bin/etcd"
      delegate_to: localhost
      throttle: 1

    - name: Copy the server
      ansible.builtin.copy:
        src: "{{ etcd_cache }}/bin/etcd"
        dest: /opt/etcd/{{ etcd_release }}/
        mode: "0755"
        directory_mode: "0755"
