---
- name: Install Dovecot
  ansible.builtin.apt:
    name: dovecot-imapd
    install_recommends: false

- name: Give Dovecot the forum's certificate
  ansible.builtin.copy:
    content: |
      ssl_cert = </etc/letsencrypt/live/{{ site_name }}/fullchain.pem
      ssl_key = </etc/letsencrypt/live/{{ site_name }}/privkey.pem
    dest: /etc/dovecot/conf.d/99-certificate.conf
    mode: "0644"
  notify: Reload Dovecot

- name: Reload Dovecot after each renewal
  ansible.builtin.copy:
    content: |
      #!/bin/sh
      systemctl reload dovecot
    dest: /etc/letsencrypt/renewal-hooks/deploy/dovecot
    mode: "0755"
  when: mail_reloads_certificate
