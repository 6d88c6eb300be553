---
site_network: 10.103.0.0/24
site_interface: ens18
floating_ip: 10.103.0.10
redis_address: 10.103.0.31
redis_password: "{{ vault_redis_password }}"
