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

    - name: Record which version is deployed, so that no run judges old code
      ansible.builtin.copy:
        src: /usr/local/lib/foundation-testbed/agent/checksum
        remote_src: true
        dest: /var/lib/foundation-testbed/deployed
        mode: "0644"
