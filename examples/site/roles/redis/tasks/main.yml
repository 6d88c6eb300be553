---
- name: Install Redis
  ansible.builtin.apt:
    name: [redis-server, procps]

- name: Let Redis fork when memory is short
  ansible.builtin.copy:
    content: |
      vm.overcommit_memory = 1
    dest: /etc/sysctl.d/60-redis.conf
    mode: "0644"
  notify: Apply the kernel's settings

- name: Configure Redis
  ansible.builtin.template:
    src: redis.conf.j2
    dest: /etc/redis/redis.conf
    owner: redis
    group: redis
    mode: "0640"
  diff: false
  notify: Restart Redis

- name: Create the folder for the unit's settings
  ansible.builtin.file:
    path: /etc/systemd/system/redis-server.service.d
    state: directory
    mode: "0755"

- name: Start Redis again whenever it ends
  ansible.builtin.copy:
    src: restart.conf
    dest: /etc/systemd/system/redis-server.service.d/restart.conf
    mode: "0644"
  notify: Restart Redis

- name: Start Redis, also at boot
  ansible.builtin.systemd:
    name: redis-server
    state: started
    enabled: "{{ redis_starts_at_boot }}"
