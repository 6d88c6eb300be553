---
# Only Molecule deploys its lab. Without this record, a run would deploy it again if a file has changed.
- name: Take the hosts as Molecule has left them
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record the systems as deployed
      foundation.testbed.deployment:
        testbed_id: "{{ testbed_id }}"
        state: "{{ item }}"
        systems: "{{ testbed_applications }}"
      loop: [started, finished]
