---
# Check a history that Jepsen or another tool recorded. It needs no nodes and no inventory.
- name: Check a history
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Check the history and write the report
      foundation.testbed.check_history:
        history: "{{ history | default('') }}"
        model: "{{ model | default('') }}"
        promise: "{{ promise | default(omit) }}"
        initial: "{{ initial | default(omit) }}"
        total: "{{ total | default(omit) }}"
        accounts: "{{ accounts | default(omit) }}"
        negative_balances: "{{ negative_balances | default(omit) }}"
        rename: "{{ rename | default(omit) }}"
        order_by: "{{ order_by | default(omit) }}"
        export: "{{ export | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
