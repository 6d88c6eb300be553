---
- name: Restore the last backup
  hosts: forum
  become: true
  gather_facts: false
  tasks:
    - name: Load the dump
      ansible.builtin.command: pg_restore --clean --if-exists --dbname forum /var/backups/forum/forum.dump
      become: true
      become_user: postgres
      changed_when: true
