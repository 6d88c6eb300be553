---
- name: Upgrade the web servers, one at a time
  hosts: web
  become: true
  gather_facts: false
  serial: 1
  vars:
    upgrade_drains: true
    release: "2"
  tasks:
    - name: Take the server out of the balancers
      ansible.builtin.command:
        cmd: socat - /run/haproxy/admin.sock
        stdin: set server web/{{ inventory_hostname_short }} state maint
      delegate_to: "{{ item }}"
      loop: "{{ groups.lb }}"
      changed_when: true
      when: upgrade_drains | bool

    - name: Show the maintenance page
      ansible.builtin.file:
        path: /var/www/maintenance
        state: touch
        mode: "0644"

    - name: Install the release
      ansible.builtin.copy:
        content: "{{ release }}\n"
        dest: /var/www/release
        mode: "0644"

    - name: Restart nginx
      ansible.builtin.systemd:
        name: nginx
        state: restarted

    - name: Remove the maintenance page
      ansible.builtin.file:
        path: /var/www/maintenance
        state: absent

    - name: Wait until the server answers
      ansible.builtin.uri:
        url: http://127.0.0.1/health
      register: upgrade_health
      until: upgrade_health.status == 200
      retries: 30
      delay: 1

    - name: Put the server back into the balancers
      ansible.builtin.command:
        cmd: socat - /run/haproxy/admin.sock
        stdin: set server web/{{ inventory_hostname_short }} state ready
      delegate_to: "{{ item }}"
      loop: "{{ groups.lb }}"
      changed_when: true
      when: upgrade_drains | bool
