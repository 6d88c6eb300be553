---
- name: Create the folder for the name server's settings
  ansible.builtin.file:
    path: /etc/dnsmasq.d
    state: directory
    mode: "0755"

- name: Name the registry
  ansible.builtin.copy:
    content: |
      no-resolv
      bind-dynamic
      address=/registry.example.test/{{ ansible_host }}
    dest: /etc/dnsmasq.d/site.conf
    mode: "0644"

- name: Install the name server, which starts it
  ansible.builtin.apt:
    name: dnsmasq
    install_recommends: false
