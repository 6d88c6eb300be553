---
- name: Run several scenarios
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run the scenarios in sequence, each with its own folder and verdict
      foundation.testbed.suite:
        scenarios: "{{ scenario | default('') }}"
        scenarios_dir: "{{ scenarios_dir | default(omit) }}"
        allow_unmapped: "{{ allow_unmapped | default(omit) }}"
        experiment_nodes: "{{ experiment_nodes | default(omit) }}"
        seed: "{{ seed | default(omit) }}"
        time_scale: "{{ time_scale | default(omit) }}"
        repeat: "{{ repeat | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
        playbook: "{{ playbook_dir }}/run_scenario.yml"
