---
- name: Create the folders for drop-ins
  ansible.builtin.file:
    path: /etc/systemd/system/{{ item }}.service.d
    state: directory
    mode: "0755"
  loop: "{{ restarts_units }}"

- name: Start each service again after a crash
  ansible.builtin.copy:
    content: |
      [Service]
      Restart=on-failure
      RestartSec=1
    dest: /etc/systemd/system/{{ item }}.service.d/restart.conf
    mode: "0644"
  loop: "{{ restarts_units }}"
  notify: Reload systemd
