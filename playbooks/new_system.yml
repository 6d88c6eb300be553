---
# Write a small working system into the current folder: -e system=kv. Ansible warns about -e name=kv, which works too.
- name: Write a new system
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Write its role, its inventory and a scenario
      foundation.testbed.new_system:
        name: "{{ system | default(name) | default('') }}"
        template: "{{ template | default(omit) }}"
        compose: "{{ compose | default(omit) }}"
        profiles: "{{ profiles | default(omit) }}"
        copy_from: "{{ copy_from | default(omit) }}"
        load: "{{ load | default(omit) }}"
        build: "{{ testbed_build | default(omit) }}"
