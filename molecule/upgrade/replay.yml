---
# Each of these fails unless its verdict is pass, as that of the earlier release was.
- name: Judge the run of the earlier release again
  ansible.builtin.import_playbook: foundation.testbed.report

- name: Run its plan again
  ansible.builtin.import_playbook: foundation.testbed.run
  vars:
    scenario: "{{ testbed_runs_dir }}/latest/plan.json"
