---
- name: Deploy the systems under test
  hosts: "{{ [] if 'testbed_attached_hosts' in groups or testbed_deployed | default(false) else 'nodes' }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Deploy all of the node's systems
      ansible.builtin.import_tasks: tasks/deploy_systems.yml
      vars:
        testbed_deploying: "{{ testbed_applications }}"
        testbed_options: "{{ testbed_campaign_options[inventory_hostname] | default({}) }}"

    - name: Read the units of a twin again
      ansible.builtin.include_tasks: tasks/read_deployed_units.yml
      when: testbed_is_twin | default(false)
