---
# Run one scenario. With --check, only compile the plan and show it.
- name: Deploy a twin that is out of date
  ansible.builtin.import_playbook: deploy_if_outdated.yml

- name: Finish what a stopped campaign has left
  ansible.builtin.import_playbook: reset_if_due.yml

- name: Compile the scenario
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the scenario against the cluster and compile the plan
      foundation.testbed.compile:
        scenario: "{{ scenario | default('') }}"
        allow_unmapped: "{{ allow_unmapped | default(omit) }}"
        experiment_nodes: "{{ experiment_nodes | default(omit) }}"
        seed: "{{ seed | default(omit) }}"
        time_scale: "{{ time_scale | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
      register: testbed_run

- name: Carry out the plan
  ansible.builtin.import_playbook: carry_out.yml
  vars:
    testbed_folder: "{{ hostvars['localhost'].testbed_run.folder | default('') }}"
