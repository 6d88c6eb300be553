---
# The driver carries out create, side_effect and destroy in place of this playbook.
- name: Refuse a Molecule that bypasses the driver
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Stop before any step runs outside the seal
      ansible.builtin.fail:
        msg: The driver molecule-testbed does not work with this version of Molecule. Install the testbed with its extra [molecule].
