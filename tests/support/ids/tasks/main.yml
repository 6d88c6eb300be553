---
- name: Configure the server
  ansible.builtin.copy:
    dest: /etc/default/etcd
    content: |
      ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379,http://127.0.0.1:2378
      ETCD_ADVERTISE_CLIENT_URLS=https://127.0.0.1:2379
      ETCD_CERT_FILE=/etc/tls/server.pem
      ETCD_KEY_FILE=/etc/tls/server.key
      ETCD_AUTH_TOKEN=jwt,priv-key=/etc/tls/server.key,sign-method=HS256,ttl=3s
      ETCD_BCRYPT_COST=4
    mode: "0644"

- name: Start it, and require a login
  ansible.builtin.command: "{{ item }}"
  no_log: true
  loop:
    - systemctl restart etcd.service
    - etcdctl --endpoints=127.0.0.1:2378 user add root:{{ ids_password }}
    - etcdctl --endpoints=127.0.0.1:2378 auth enable
