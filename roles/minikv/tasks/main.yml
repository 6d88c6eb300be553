---
- name: Copy the server
  foundation.testbed.install_packages:
    dest: /opt/minikv.zip
    sources:
      - src: "{{ role_path }}/files/minikv"
  register: minikv_code

# Python caches compiled modules in a folder, but would compile those of a zip at every start.
- name: Unpack it
  ansible.builtin.command:
    argv: [/usr/bin/python3, -m, zipfile, --extract, /opt/minikv.zip, /opt/minikv]
    creates: "{{ omit if minikv_code is changed else '/opt/minikv' }}"
  register: minikv_unpacked

- name: Write its systemd unit
  ansible.builtin.template:
    src: minikv.service.j2
    dest: /etc/systemd/system/minikv.service
    mode: "0644"
  register: minikv_unit

- name: Start the server, or restart it if something changed
  ansible.builtin.systemd_service:
    name: minikv.service
    state: "{{ (minikv_unpacked is changed or minikv_unit is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ minikv_unit is changed }}"

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: minikv
  when: not ansible_check_mode
