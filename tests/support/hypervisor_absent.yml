---
- name: Remove the remote hypervisor
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Remove it
      foundation.testbed.container_lab:
        testbed_id: rem-hv
        state: absent
