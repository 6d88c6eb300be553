---
# A grid or a search that was stopped has left its last reset to the next command.
- name: Reset the twin if that is due
  hosts: "{{ 'nodes' if 'testbed_restorable' in groups else [] }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Ask whether a reset is due
      foundation.testbed.twin_state:
        state: due
      run_once: true # noqa: run-once[task]
      register: testbed_reset_state

    - name: Restore the twin
      ansible.builtin.include_tasks: tasks/restore_twin.yml
      when: testbed_reset_state.is_due
