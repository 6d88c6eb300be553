---
- name: Remove the hosts that stand in for bare metal
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Remove them
      foundation.testbed.container_lab:
        testbed_id: strangers
        state: absent
