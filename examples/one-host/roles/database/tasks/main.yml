---
- name: Install PostgreSQL
  ansible.builtin.apt:
    name: postgresql
    install_recommends: false

- name: Let clients on the network log in
  ansible.builtin.lineinfile:
    path: /etc/postgresql/15/main/{{ item.file }}
    line: "{{ item.line }}"
  loop:
    - {file: postgresql.conf, line: listen_addresses = '*'}
    - {file: pg_hba.conf, line: host forum forum samenet scram-sha-256}
  notify: Restart PostgreSQL

- name: Create the database and its user
  ansible.builtin.command:
    cmd: psql --set ON_ERROR_STOP=1
    stdin: |
      CREATE ROLE forum LOGIN PASSWORD '{{ site_database_password }}';
      CREATE DATABASE forum OWNER forum;
      \! touch /var/lib/postgresql/forum-created
    creates: /var/lib/postgresql/forum-created
  become: true
  become_user: postgres

- name: Create the folder for backups, which another system fetches each night
  ansible.builtin.file:
    path: /var/backups/forum
    state: directory
    group: postgres
    mode: "0750"

- name: Install the backup's script
  ansible.builtin.template:
    src: backup-forum.j2
    dest: /usr/local/bin/backup-forum
    mode: "0755"

- name: Make a backup each night
  ansible.builtin.cron:
    name: backup
    hour: "2"
    minute: "30"
    job: "{{ database_backup_command }}"
