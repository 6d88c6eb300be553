---
- name: Install HAProxy
  ansible.builtin.apt:
    name: haproxy
    install_recommends: false

- name: Configure HAProxy
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/haproxy/haproxy.cfg
    mode: "0644"
  notify: Restart HAProxy
