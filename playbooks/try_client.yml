---
# Try a system's client against one server. It needs no nodes and no inventory.
- name: Try the client
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Send operations and check their outcomes
      foundation.testbed.try_client:
        system: "{{ system | default('') }}"
        server: "{{ server | default(omit) }}"
        timeout_s: "{{ timeout_s | default(omit) }}"
