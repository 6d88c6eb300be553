---
- name: Restore the configuration, and judge the run even if that fails
  block:
    - name: Deploy the system again
      ansible.builtin.include_role:
        name: "{{ testbed_roles[testbed_plan.scenario.system] }}"

    - name: Remove the scenario's options
      ansible.builtin.import_tasks: forget_options.yml
  rescue:
    - name: Warn that the next run will refuse this node
      ansible.builtin.debug:
        msg: The system still has the options of this scenario. playbooks/deploy.yml removes them.
