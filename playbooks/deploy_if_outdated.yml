---
# A test plans its faults for the units that are deployed, so a twin gets a change before that.
- name: Deploy the twin if it is out of date
  hosts: "{{ 'nodes' if 'testbed_twin' in groups and not resume | default(false) | bool else [] }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Ask whether the deployment is out of date
      foundation.testbed.twin_state:
        state: outdated
      run_once: true # noqa: run-once[task]
      register: testbed_twin_state

    - name: Deploy all of the node's systems
      ansible.builtin.include_tasks: tasks/deploy_systems.yml
      vars:
        testbed_deploying: "{{ testbed_applications }}"
      when: testbed_twin_state.is_outdated

    - name: Read the units of the twin again
      ansible.builtin.include_tasks: tasks/read_deployed_units.yml
      when: testbed_twin_state.is_outdated
