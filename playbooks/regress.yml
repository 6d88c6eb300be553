---
- name: Refuse --limit
  ansible.builtin.import_playbook: refuse_limit.yml
  when: ansible_limit is defined

- name: Run the findings again
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run each finding until it fails, or often enough
      foundation.testbed.regress:
        findings: "{{ findings | default(omit) }}"
        miss: "{{ miss | default(omit) }}"
        before: "{{ testbed_before | default(omit) }}"
        after: "{{ testbed_after | default(omit) }}"
        runs: "{{ testbed_compared_runs | default(omit) }}"
        labs: "{{ labs | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
        findings_dir: "{{ testbed_findings_dir | default(('.' | realpath) ~ '/findings') }}"
