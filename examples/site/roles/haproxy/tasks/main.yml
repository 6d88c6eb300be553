---
- name: Install HAProxy, and socat for its socket
  ansible.builtin.apt:
    name: [haproxy, socat]

- name: Configure HAProxy
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/haproxy/haproxy.cfg
    mode: "0644"
    validate: /usr/sbin/haproxy -c -f %s
  notify: Restart HAProxy

- name: Create the folder for the unit's settings
  ansible.builtin.file:
    path: /etc/systemd/system/haproxy.service.d
    state: directory
    mode: "0755"

- name: Start HAProxy again whenever it ends
  ansible.builtin.copy:
    src: restart.conf
    dest: /etc/systemd/system/haproxy.service.d/restart.conf
    mode: "0644"
  notify: Restart HAProxy

- name: Start HAProxy, also at boot
  ansible.builtin.systemd:
    name: haproxy
    state: started
    enabled: true
