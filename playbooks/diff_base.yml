---
# A step of diff.yml: boot the hosts of the kept base.
- name: Boot the base
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Boot all nodes from their kept disks
      foundation.testbed.diff_step:
        step: start

    - name: Read the inventory of the twin's site, and unlock its vault
      foundation.testbed.twin_inputs:
