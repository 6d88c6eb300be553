---
# Stand-ins for bare metal: containers from the plain base image, reached only over ssh.
# They cannot reach a mirror, so this machine copies their packages into apt's cache.
- name: Create hosts that stand in for bare metal
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    strangers_id: strangers
    strangers_state_dir: /var/lib/foundation-testbed
    strangers_lab: "{{ strangers_state_dir }}/labs/{{ strangers_id }}"
    strangers_cache: /var/cache/foundation-testbed-strangers
    strangers:
      observer1: 10.94.0.2
      n1: 10.94.0.11
      n2: 10.94.0.12
      n3: 10.94.0.13
  tasks:
    - name: Build what they boot from, without any package of a system under test
      foundation.testbed.container_image:
        nodes: [{name: any, packages: []}]
        state_dir: "{{ strangers_state_dir }}"
      register: strangers_image

    - name: Boot them
      foundation.testbed.container_lab:
        testbed_id: "{{ strangers_id }}"
        nodes: "{{ strangers_nodes | from_yaml }}"
        subnet: 10.94.0.0/24
        gateway: 10.94.0.1
        timeout_s: 60
        state_dir: "{{ strangers_state_dir }}"
      vars:
        strangers_nodes: |
          {% for name, address in strangers.items() %}
          - name: {{ name }}
            address: {{ address }}
            images: {{ strangers_image.nodes[0].images | to_json }}
            memory_bytes: {{ (768 if name == 'observer1' else 512) * 1024 * 1024 }}
            cpus: 1.0
            pids: 512
          {% endfor %}

    - name: Make a folder for downloads
      ansible.builtin.file:
        path: "{{ strangers_cache }}/{{ strangers_image.nodes[0].images[-1] | basename }}/partial"
        state: directory
        mode: "0755"

    - name: Download their packages, in the versions that the image lists
      ansible.builtin.command:
        argv:
          - systemd-nspawn
          - --quiet
          - --directory={{ strangers_image.nodes[0].images[-1] }}
          - --volatile=overlay
          - --register=no
          - --keep-unit
          - --as-pid2
          - --pipe
          - --resolv-conf=bind-host
          - --bind={{ strangers_cache }}/{{ strangers_image.nodes[0].images[-1] | basename }}:/var/cache/apt/archives
          - apt-get
          - install
          - --yes
          - --quiet
          - --download-only
          - --no-install-recommends
          - crun
          - tini
          - umoci
          - etcd-server
          - etcd-client
          - prometheus
          - prometheus-node-exporter
          - python3-httptools
          - python3-uvloop
        creates: "{{ strangers_cache }}/{{ strangers_image.nodes[0].images[-1] | basename }}/umoci_*.deb"

    - name: Copy the packages into apt's cache
      ansible.builtin.command:
        argv:
          - sh
          - -c
          - cp --no-clobber "$1"/*.deb "$2/root/var/cache/apt/archives/"
          - sh
          - "{{ strangers_cache }}/{{ strangers_image.nodes[0].images[-1] | basename }}"
          - "{{ strangers_lab }}/nodes/{{ item }}"
      loop: "{{ strangers | list }}"
      changed_when: false
