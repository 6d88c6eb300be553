---
# Apply only the role node; limit it to the machines that a test needs.
- name: Prepare the nodes
  hosts: nodes
  gather_facts: false
  roles:
    - role: foundation.testbed.node
