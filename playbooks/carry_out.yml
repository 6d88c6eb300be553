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

- name: Configure the system for the scenario
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('configure') }}"
  gather_facts: false
  any_errors_fatal: true
  vars_files:
    - ["{{ testbed_folder | default('') }}/role_variables.json", /dev/null]
  tasks:
    - name: Deploy it with the scenario's options
      ansible.builtin.import_tasks: tasks/configure_system.yml

- name: Carry out the plan
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the hosts, run the plan and collect the records
      foundation.testbed.carry_out: {folder: "{{ testbed_folder }}"}

- name: Restore the system's configuration
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('restore') }}"
  gather_facts: false
  tasks:
    - name: Deploy it without the scenario's options
      ansible.builtin.import_tasks: tasks/restore_system.yml

- name: Judge
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  connection: local
  tasks:
    - name: Judge the records and write the report
      foundation.testbed.judge: {run: "{{ testbed_folder }}", runs_dir: "{{ testbed_folder | dirname }}"}
