---
- name: Install nginx, with a client for Redis
  ansible.builtin.apt:
    name: [nginx, libnginx-mod-http-lua, lua-nginx-redis]

- name: Configure the site
  ansible.builtin.template:
    src: site.conf.j2
    dest: /etc/nginx/sites-available/default
    mode: "0600"
  diff: false
  notify: Restart nginx

- name: Create the folder for the unit's settings
  ansible.builtin.file:
    path: /etc/systemd/system/nginx.service.d
    state: directory
    mode: "0755"

- name: Start nginx again whenever it ends
  ansible.builtin.template:
    src: restart.conf.j2
    dest: /etc/systemd/system/nginx.service.d/restart.conf
    mode: "0644"
  notify: Restart nginx

- name: Start nginx, also at boot
  ansible.builtin.systemd:
    name: nginx
    state: started
    enabled: true
