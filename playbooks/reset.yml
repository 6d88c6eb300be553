---
- name: Wipe the data of every system
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Restore a twin that has no reset steps
      ansible.builtin.include_tasks: tasks/restore_twin.yml
      when: testbed_restores | default(false)

    - name: Check that the host is enrolled in this testbed
      foundation.testbed.fault_info:
        testbed_id: "{{ testbed_id }}"
      register: testbed_host

    - name: Refuse attached hosts
      ansible.builtin.fail:
        msg: This host is attached, so the testbed never resets or erases there.
      when: testbed_host.attached | default(false)
      vars:
        testbed_exit: 12 # ExitStatus.BAD_INPUT

    - name: Ask before data is erased on existing hosts
      foundation.testbed.confirm_erasing:
      run_once: true

    # Ansible groups hosts by the loop's item. A step's text may differ between nodes, but its name does not.
    - name: Run each step on all nodes before the next one
      ansible.builtin.include_tasks: tasks/reset_step.yml
      loop: "{{ testbed_step_names }}"
      loop_control:
        loop_var: testbed_step_name
      vars:
        testbed_given_names: "{{ lookup('ansible.builtin.vars', 'testbed_reset_names', default=[]) }}"
        testbed_step_names: >- # numbers, if the inventory has a testbed_reset of its own
          {{ testbed_given_names if testbed_given_names | length == testbed_reset | length else range(testbed_reset | length) | list }}
        step: "{{ testbed_reset[testbed_step_names.index(testbed_step_name)] }}"

- name: Wait until every system is healthy
  ansible.builtin.import_playbook: healthy.yml
