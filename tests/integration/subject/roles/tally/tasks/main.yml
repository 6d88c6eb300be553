---
- name: Install the server
  ansible.builtin.copy:
    src: server.py
    dest: /opt/tally.py
    mode: "0644"
  register: tally_server

- name: Install its unit
  ansible.builtin.copy:
    content: |
      [Unit]
      StartLimitIntervalSec=0
      [Service]
      ExecStart=/usr/bin/python3 -S /opt/tally.py {{ testbed_address }} {{ hostvars[groups['tally'][0]].testbed_address }} \
        {{ tally_timeout_ms }} {{ tally_delay_ms }} {{ tally_defects | join(' ') }}
      StateDirectory=tally
      Restart=always
      [Install]
      WantedBy=multi-user.target
    dest: /etc/systemd/system/tally.service
    mode: "0644"
  register: tally_unit

# A server that sees its peer restart would take that for a fault, and set off its defects.
- name: Stop every old server before a new one starts # noqa: no-handler
  ansible.builtin.systemd_service:
    name: tally.service
    state: stopped
  when: tally_server is changed or tally_unit is changed

- name: Start the server
  ansible.builtin.systemd_service:
    name: tally.service
    state: started
    enabled: true
    daemon_reload: "{{ tally_unit is changed }}"

- name: Wait until the server is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: tally
  when: not ansible_check_mode
