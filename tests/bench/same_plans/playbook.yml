---
- name: Run a fixed list of plans as the episodes of a campaign
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run the plans, and measure them
      same_plans:
        scenario: "{{ scenario }}"
        plans: "{{ plans }}"
        figures: "{{ figures }}"
        group: "{{ group }}"
        budget_s: "{{ budget_s }}"
        labs: "{{ labs | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir }}"
        findings_dir: "{{ testbed_runs_dir }}"
