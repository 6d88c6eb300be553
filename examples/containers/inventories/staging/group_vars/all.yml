---
site_registry: "{{ hostvars[groups.lb[0]].ansible_host }}:5000"
site_registry_user: shop
site_registry_password: only-an-example # keep a real password in a vault
site_base_image: "{{ site_registry }}/base:1"
