---
# `scenario` is one scenario, `all`, or several, separated by commas; each one gets its own run.
# Imports are resolved before the first play, so it can only be set with -e.
- name: Run one scenario, or several in sequence
  ansible.builtin.import_playbook: >-
    {{ 'refuse_limit.yml' if ansible_limit is defined
    else 'run_suite.yml' if repeat is defined or scenario | default('') == 'all' or ',' in scenario | default('')
    else 'run_scenario.yml' }}
