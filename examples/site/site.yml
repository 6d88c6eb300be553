---
- name: Secure all hosts
  hosts: all
  become: true
  roles: [sshd, firewall]

- name: Deploy the cache
  hosts: cache
  become: true
  roles: [redis]

- name: Deploy the web servers
  hosts: web
  become: true
  roles: [nginx]

- name: Deploy the balancers
  hosts: lb
  become: true
  roles: [haproxy, keepalived]
