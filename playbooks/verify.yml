---
- name: Verify the health of every system
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Run the systems' own testinfra checks
      foundation.testbed.verify:
        systems: "{{ testbed_systems }}"
        inventory: "{{ ansible_inventory_sources }}"
        junit_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"

- name: Report the result
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Say that scenarios can run
      ansible.builtin.debug:
        msg: "The cluster {{ testbed_id }} is ready for a run."
      when: not ansible_check_mode
