---
- name: Publish the base image
  hosts: lb
  become: true
  roles: [registry]

- name: Install Docker
  hosts: app:db
  become: true
  roles: [docker]

- name: Deploy the database
  hosts: db
  become: true
  roles: [database]

- name: Deploy the shop
  hosts: app
  become: true
  roles: [shop]

- name: Deploy the balancer
  hosts: lb
  become: true
  roles: [balancer]
