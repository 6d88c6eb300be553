---
# A step of diff.yml: deploy the change on the hosts of the base.
- name: Deploy under load
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Look at the base, and run the playbooks of the change
      foundation.testbed.diff_step:
        step: deploy
        runs_dir: "{{ testbed_runs_dir }}"
