---
# Judge a run again. First collect missing records, because the controller or a node may have been down.
- name: Collect records that are still on the nodes
  hosts: "{{ testbed_folder | foundation.testbed.hosts_to('collect') }}"
  gather_facts: false
  vars:
    testbed_folder: >-
      {{ ((testbed_runs_dir | default(('.' | realpath) ~ '/runs')) ~ '/' ~ (run | default('latest'))) | realpath }}
  tasks:
    - name: Collect records and logs
      foundation.testbed.collect: {folder: "{{ testbed_folder }}"}
      timeout: 1800
      ignore_unreachable: true
      ignore_errors: true # noqa: ignore-errors (the verdict says what is missing)

- name: Judge
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Judge the records and write the report
      foundation.testbed.judge:
        run: "{{ run | default('latest') }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
