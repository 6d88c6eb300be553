---
- name: Copy the shop's source
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /opt/shop/
    mode: "0644"
  loop: [Dockerfile, shop.py]

- name: Write the Compose file
  ansible.builtin.template:
    src: docker-compose.yml.j2
    dest: /opt/shop/docker-compose.yml
    mode: "0644"

- name: Build and start the shop
  ansible.builtin.command:
    cmd: docker-compose up --detach --build
    chdir: /opt/shop
  changed_when: true

- name: Wait until the shop serves
  ansible.builtin.uri:
    url: http://127.0.0.1:8080/
  register: shop_answer
  until: shop_answer.status == 200
  retries: 30
  delay: 1
