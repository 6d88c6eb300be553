---
# FILL IN: deploy your system on one node. The addresses of all its nodes are
#   groups['kv'] | map('extract', hostvars, 'testbed_address')
- name: Install the server
  ansible.builtin.copy:
    src: server.py
    dest: /opt/kv.py
    mode: "0644"
  register: kv_server

- name: Install its unit
  ansible.builtin.copy:
    content: |
      [Unit]
      StartLimitIntervalSec=0
      [Service]
      ExecStart=/usr/bin/python3 /opt/kv.py 7000 /var/lib/kv/data
      StateDirectory=kv
      Restart=always
      [Install]
      WantedBy=multi-user.target
    dest: /etc/systemd/system/kv.service
    mode: "0644"
  register: kv_unit

- name: Start the server
  ansible.builtin.systemd_service:
    name: kv.service
    state: "{{ (kv_server is changed or kv_unit is changed) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: true

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: kv
  when: not ansible_check_mode
