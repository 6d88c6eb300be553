---
- name: Enrol the bare-metal hosts
  hosts: "{{ groups['provider_baremetal'] | default([]) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Show what will be installed, ask for confirmation, and install it
      ansible.builtin.include_role:
        name: foundation.testbed.lab_baremetal
        tasks_from: "{{ 'attach.yml' if testbed_attached | default(false) else 'enrol.yml' }}"
