---
- name: Deploy the forum
  hosts: forum
  become: true
  roles: [database, web, mail, restarts]
