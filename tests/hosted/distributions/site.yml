---
- name: Serve the default page of nginx
  hosts: web
  become: true
  tasks:
    - name: Install nginx
      ansible.builtin.package:
        name: nginx

    - name: Start nginx
      ansible.builtin.service:
        name: nginx
        state: started
        enabled: true
