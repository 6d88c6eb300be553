---
- name: Reload sshd
  ansible.builtin.systemd:
    name: ssh
    state: reloaded
