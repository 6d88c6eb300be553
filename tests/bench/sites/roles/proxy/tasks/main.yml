---
- name: Install HAProxy
  ansible.builtin.apt:
    name: haproxy

- name: Configure HAProxy
  ansible.builtin.template:
    src: haproxy.cfg.j2
    dest: /etc/haproxy/haproxy.cfg
    mode: "0644"
  register: proxy_configuration

- name: Run HAProxy
  ansible.builtin.systemd:
    name: haproxy
    state: "{{ 'restarted' if proxy_configuration is changed else 'started' }}"
    enabled: "{{ mistake != 'not-enabled' }}"
