---
# Set up only the topology, on nodes that are already prepared.
- name: Set up the topology
  hosts: nodes:observers
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: foundation.testbed.network
