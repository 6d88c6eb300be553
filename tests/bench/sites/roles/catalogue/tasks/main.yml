---
- name: Install PostgreSQL and its driver
  ansible.builtin.apt:
    name: [postgresql, python3-psycopg2]
    install_recommends: false

- name: Use the site's name server
  ansible.builtin.copy:
    content: |
      nameserver {{ hostvars[groups.gateway[0]].ansible_host }}
    dest: /etc/resolv.conf
    mode: "0644"

- name: Install the application
  ansible.builtin.copy:
    src: catalogue.py
    dest: /opt/catalogue.py
    mode: "0644"

- name: Install its unit
  ansible.builtin.template:
    src: catalogue.service.j2
    dest: /etc/systemd/system/catalogue.service
    mode: "0644"

- name: Run the application
  ansible.builtin.systemd:
    name: catalogue
    state: started
    enabled: true

- name: Wait until it listens
  ansible.builtin.wait_for:
    port: 8000
    timeout: 30
