---
# A playbook that arranges the steps of a run itself, as playbooks/carry_out.yml did before the engine.
- name: Compile
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Compile
      foundation.testbed.compile: {scenario: "{{ scenario }}", runs_dir: "{{ testbed_runs_dir }}"}

- name: Step preflight
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('prepare') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.preflight: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step admit
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.admit: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step stage
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('prepare') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.stage: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step confirm
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.confirm: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step watch
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('watch') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.watch: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step ask_state
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('recover') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.ask_state: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step steady_state
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('control') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.steady_state: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Step collect
  hosts: "{{ (testbed_runs_dir ~ '/latest') | realpath | foundation.testbed.hosts_to('collect') }}"
  gather_facts: false
  tasks:
    - name: Take the step
      foundation.testbed.collect: {folder: "{{ (testbed_runs_dir ~ '/latest') | realpath }}"}

- name: Judge
  ansible.builtin.import_playbook: foundation.testbed.report
