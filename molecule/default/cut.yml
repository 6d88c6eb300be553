---
- name: Cut off a minority while tests run
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Cut off n3 from the others
      foundation.testbed.partition:
        for: 120s
        groups:
          majority: [n1, n2]
          minority: [n3]
