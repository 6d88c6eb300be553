---
- name: Make a backup now
  hosts: forum
  become: true
  gather_facts: false
  tasks:
    - name: Dump the database
      ansible.builtin.command: /usr/local/bin/backup-forum
      changed_when: true
