---
- name: Check the services of every node against their contracts
  hosts: nodes
  gather_facts: false
  tasks:
    - name: Check that the cluster is healthy
      foundation.testbed.healthy:
        testbed_id: "{{ testbed_id }}"
        system: "{{ system }}"
        timeout_s: 10
      loop: "{{ testbed_applications }}"
      loop_control:
        loop_var: system
      vars:
        testbed_exit: 13 # ExitStatus.CLUSTER_NOT_HEALTHY

    - name: Check the node's services against their contracts
      foundation.testbed.contracts:
        testbed_id: "{{ testbed_id }}"
        systems: "{{ testbed_applications }}"
        only: "{{ contract.split(',') if contract is defined else [] }}"
        results_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
      register: testbed_contracts

    - name: Show how many clauses are met
      ansible.builtin.debug:
        var: testbed_contracts.clauses
