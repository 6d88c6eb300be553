---
- name: Install keepalived
  ansible.builtin.apt:
    name: [keepalived, curl, nftables]
    install_recommends: false

- name: Create the folder for the unit's settings
  ansible.builtin.file:
    path: /etc/systemd/system/keepalived.service.d
    state: directory
    mode: "0755"

- name: Configure the firewall and keepalived
  ansible.builtin.template:
    src: "{{ item | basename }}.j2"
    dest: "{{ item }}"
    mode: "0644"
  loop: [/etc/nftables.conf, /etc/keepalived/keepalived.conf, /etc/systemd/system/keepalived.service.d/restart.conf]
  register: floating_configuration

- name: Run both
  ansible.builtin.systemd:
    name: "{{ item }}"
    state: "{{ 'restarted' if floating_configuration is changed else 'started' }}"
    enabled: true
    daemon_reload: "{{ floating_configuration is changed }}"
  loop: [nftables, keepalived]

- name: Wait until the floating address answers
  ansible.builtin.wait_for:
    host: 10.107.0.10
    port: 80
    timeout: 30
