---
- name: Look for the database
  ansible.builtin.command: docker ps --all --quiet --filter name=^orders$
  register: database_container
  changed_when: false

- name: Run the database
  ansible.builtin.command: >-
    docker run --detach --name orders --restart always --publish 6379:6379 --volume orders:/data
    {{ site_base_image }} /usr/bin/redis-server --dir /data --appendonly yes --protected-mode no
  when: not database_container.stdout
  changed_when: true
