---
- name: Install keepalived, and curl for its check
  ansible.builtin.apt:
    name: [keepalived, curl]
    install_recommends: false

- name: Install the script for a change of roles
  ansible.builtin.template:
    src: balancer-role.j2
    dest: /usr/local/sbin/balancer-role
    mode: "0755"

- name: Configure keepalived
  ansible.builtin.template:
    src: keepalived.conf.j2
    dest: /etc/keepalived/keepalived.conf
    mode: "0644"
  notify: Restart keepalived

- name: Create the folder for the unit's settings
  ansible.builtin.file:
    path: /etc/systemd/system/keepalived.service.d
    state: directory
    mode: "0755"

- name: Start keepalived again whenever it ends
  ansible.builtin.copy:
    src: restart.conf
    dest: /etc/systemd/system/keepalived.service.d/restart.conf
    mode: "0644"
  notify: Restart keepalived

- name: Start keepalived, also at boot
  ansible.builtin.systemd:
    name: keepalived
    state: started
    enabled: true

- name: Apply the changes
  ansible.builtin.meta: flush_handlers

- name: Wait until the floating address serves the site
  ansible.builtin.uri:
    url: http://{{ floating_ip }}/visits
    timeout: 2
  register: keepalived_answer
  until: keepalived_answer.status == 200
  retries: 30
  delay: 1
