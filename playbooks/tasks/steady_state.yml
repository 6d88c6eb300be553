---
# Repeat (this file includes itself) until the steady state is back or the time is up.
- name: Read the steady state on every host
  foundation.testbed.ask_state: {folder: "{{ testbed_folder }}"}
  timeout: 600
  ignore_errors: true # noqa: ignore-errors (a timeout counts as no answer)

- name: Judge whether the steady state is back
  foundation.testbed.steady_state: {folder: "{{ testbed_folder }}"}
  run_once: true
  register: testbed_steady

- name: Check again
  ansible.builtin.include_tasks: steady_state.yml
  when: testbed_steady.again
