---
- name: Prepare the nodes
  hosts: "{{ [] if 'testbed_attached_hosts' in groups or testbed_prepared | default(false) else 'nodes:observers' }}"
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: foundation.testbed.node
    - role: foundation.testbed.network
  tasks:
    - name: Record the node's settings, so that a run notices when the inventory changes
      foundation.testbed.deployment:
        testbed_id: "{{ testbed_id }}"
        state: provisioned

- name: Prepare the observers
  hosts: "{{ [] if 'testbed_attached_hosts' in groups or testbed_prepared | default(false) else 'observers' }}"
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: foundation.testbed.observer
