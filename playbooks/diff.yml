---
- name: Refuse --limit
  ansible.builtin.import_playbook: refuse_limit.yml
  when: ansible_limit is defined

- name: Compare the change with its base
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Deploy the change on old and on fresh hosts
      foundation.testbed.diff:
        revision: "{{ revision | default(omit) }}"
        upgrade: "{{ upgrade | default(omit) }}"
        cache: "{{ cache | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
