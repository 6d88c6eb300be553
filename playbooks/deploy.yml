---
- name: Deploy the systems under test
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the host is enrolled in this testbed
      foundation.testbed.fault_info:
        testbed_id: "{{ testbed_id }}"

    - name: Deploy each of the node's systems
      ansible.builtin.include_role:
        name: "{{ testbed_roles[system] }}"
      loop: "{{ testbed_applications }}"
      loop_control:
        loop_var: system

    - name: Remove the options of earlier scenarios
      ansible.builtin.import_tasks: tasks/forget_options.yml
