---
# From the compiled plan to the verdict. The engine runs the plan; the plays around it deploy what the scenario needs.
- name: Prepare for a locustfile
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('equip') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install Locust
      foundation.testbed.install_locust: {testbed_id: "{{ testbed_id }}"}
      timeout: 1200

- name: Carry out the plan
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('begin') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the hosts, run the plan and collect the records
      foundation.testbed.carry_out: {folder: "{{ testbed_folder }}"}

- name: Deploy changed roles and the scenario's options
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('deploy') }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    testbed_plan: "{{ lookup('ansible.builtin.file', testbed_folder ~ '/plan.json') | from_json }}"
  vars_files:
    - ["{{ testbed_folder | default('') }}/role_variables.json", /dev/null]
  tasks:
    - name: Deploy the roles that the run waits for
      ansible.builtin.import_tasks: tasks/deploy_systems.yml
      vars:
        testbed_for_a_run: true
        testbed_deploying: "{{ (lookup('ansible.builtin.file', testbed_folder ~ '/run.json') | from_json).to_deploy[inventory_hostname] }}"
        testbed_options: "{{ testbed_plan.role_variables if testbed_plan.scenario.system in testbed_applications else {} }}"

- name: Carry out the plan with the deployed roles
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('resume') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the hosts, run the plan and collect the records
      foundation.testbed.carry_out: {folder: "{{ testbed_folder }}"}

- name: Restore the system's configuration
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('restore') }}"
  gather_facts: false
  vars:
    testbed_plan: "{{ lookup('ansible.builtin.file', testbed_folder ~ '/plan.json') | from_json }}"
  tasks:
    - name: Restore the configuration, and judge the run even if that fails
      block:
        - name: Deploy the system without the scenario's options
          ansible.builtin.import_tasks: tasks/deploy_systems.yml
          vars:
            testbed_for_a_run: true
            testbed_deploying: ["{{ testbed_plan.scenario.system }}"]
      rescue:
        - name: Say what is left
          ansible.builtin.debug:
            msg: The system may still have the options of this scenario. The next run or `testbed up` removes them.

- name: Judge
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  connection: local
  tasks:
    - name: Judge the records and write the report
      foundation.testbed.judge: {run: "{{ testbed_folder }}", runs_dir: "{{ testbed_folder | dirname }}"}
