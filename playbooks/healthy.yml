---
# Fail unless every node reports that its systems are healthy; it may take a moment to do so.
- name: Wait until every system is healthy
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until each system is healthy
      foundation.testbed.healthy:
        testbed_id: "{{ testbed_id }}"
        system: "{{ system }}"
      loop: "{{ testbed_applications }}"
      loop_control:
        loop_var: system
      when: not ansible_check_mode
