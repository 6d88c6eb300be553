---
- name: Serve the default page of nginx
  hosts: web
  become: true
  tasks:
    - name: Install nginx, and what a common role lists
      ansible.builtin.package:
        name: [nginx, curl]

    - name: Write a kernel setting
      ansible.builtin.copy:
        dest: /etc/sysctl.d/60-bind.conf
        content: "net.ipv4.ip_nonlocal_bind = 1\n"
        mode: "0644"

    - name: Apply it as a boot does
      ansible.builtin.service:
        name: systemd-sysctl
        state: restarted

    - name: Start nginx
      ansible.builtin.service:
        name: nginx
        state: started
        enabled: true
