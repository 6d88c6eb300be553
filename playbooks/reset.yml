---
- name: Wipe the data of every system
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the host is enrolled in this testbed
      foundation.testbed.fault_info:
        testbed_id: "{{ testbed_id }}"

    - name: Ask before data is erased on existing hosts
      foundation.testbed.confirm_erasing:
      run_once: true

    - name: Run each step on all nodes before the next one
      ansible.builtin.include_tasks: tasks/reset_step.yml
      loop: "{{ testbed_reset }}"
      loop_control:
        loop_var: step

- name: Wait until every system is healthy
  ansible.builtin.import_playbook: healthy.yml
