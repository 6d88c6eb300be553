---
- name: Refuse root and passwords
  ansible.builtin.copy:
    content: |
      PermitRootLogin no
      PasswordAuthentication no
    dest: /etc/ssh/sshd_config.d/00-logins.conf
    mode: "0644"
  notify: Reload sshd
