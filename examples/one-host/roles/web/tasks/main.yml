---
- name: Install nginx and certbot
  ansible.builtin.apt:
    name: [nginx, certbot]
    install_recommends: false

- name: Order the certificate
  ansible.builtin.command:
    cmd: >-
      certbot certonly --non-interactive --agree-tos --email admin@example.com --webroot --webroot-path /var/www/html
      --domain {{ site_name }} --deploy-hook 'systemctl reload nginx'
    creates: /etc/letsencrypt/live/{{ site_name }}

- name: Serve the forum by HTTPS
  ansible.builtin.template:
    src: forum.conf.j2
    dest: /etc/nginx/conf.d/forum.conf
    mode: "0644"
  notify: Reload nginx
