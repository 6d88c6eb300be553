---
# Create only the machines: running the roles takes minutes in emulated guests.
- name: Create the machines
  hosts: "{{ groups['testbed_hypervisors'] | default(['localhost'], true) }}"
  connection: local # a hypervisor elsewhere says ssh in the inventory, which goes before
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python if inventory_hostname == 'localhost' else '/usr/bin/python3' }}"
  tasks:
    - name: Create the machines with the provider of machines
      ansible.builtin.include_role:
        name: foundation.testbed.lab_vm
