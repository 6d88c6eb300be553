---
# The life of a run, from the compiled plan to the verdict. Its steps share the run's folder and nothing else.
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
  vars_files:
    - ["{{ testbed_folder | default('') }}/role_variables.json", /dev/null]
  tasks:
    - name: Deploy it with the scenario's options
      ansible.builtin.import_tasks: tasks/configure_system.yml

- name: Check every node
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('prepare') }}"
  gather_facts: false
  tasks:
    - name: Check enrolment, supported faults, leftovers and health
      foundation.testbed.preflight: {folder: "{{ testbed_folder }}"}
      timeout: 600
      ignore_errors: true # noqa: ignore-errors (a timeout counts as no answer)

- name: Start the run or refuse it
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  connection: local
  any_errors_fatal: true
  tasks:
    - name: Judge the answers and choose the start instant
      foundation.testbed.admit: {folder: "{{ testbed_folder }}"}

- name: Stage every node
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('prepare') }}"
  gather_facts: false
  tasks:
    - name: Stage the node's part of the plan and arm it
      foundation.testbed.stage: {folder: "{{ testbed_folder }}"}
      timeout: 600
      ignore_errors: true # noqa: ignore-errors (a timeout counts as no answer)

- name: Confirm that all are armed
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  connection: local
  tasks:
    - name: Confirm that every node waits for the start instant, and arm the provider
      foundation.testbed.confirm: {folder: "{{ testbed_folder }}"}

- name: Watch the run
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('watch') }}"
  gather_facts: false
  tasks:
    - name: Show progress until the plan has ended
      foundation.testbed.watch: {folder: "{{ testbed_folder }}"}
      timeout: "{{ (2 * testbed_plan.duration_s + 3600) | int }}"
      ignore_errors: true # noqa: ignore-errors (the run is then healed and judged)

- name: End the provider's faults
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('switch') }}"
  gather_facts: false
  connection: local
  tasks:
    - name: Wait until they have ended, or end them and switch nodes on
      foundation.testbed.power_program: {testbed_id: "{{ testbed_id }}", folder: "{{ testbed_folder }}"}

- name: Heal a run that ends early
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('heal') }}"
  gather_facts: false
  tasks:
    - name: End the run and revert its faults
      foundation.testbed.heal: {testbed_id: "{{ testbed_id }}", run: "{{ testbed_folder | basename }}"}
      timeout: 600
      ignore_unreachable: true

- name: Wait for the steady state
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('recover') }}"
  gather_facts: false
  tasks:
    - name: Read and judge it until it is back
      ansible.builtin.import_tasks: tasks/steady_state.yml

- name: Collect the records
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('collect') }}"
  gather_facts: false
  tasks:
    - name: Collect records and logs
      foundation.testbed.collect: {folder: "{{ testbed_folder }}"}
      timeout: 1800
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors (the verdict says what is missing)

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
