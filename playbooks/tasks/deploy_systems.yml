---
# Deploy `testbed_deploying` with `testbed_options`. A run deploys again what is not recorded as finished.
# With `testbed_for_a_run`, a role that has not changed is told that only its options need applying.
- name: Start the deployment
  ansible.builtin.import_tasks: start_deployment.yml

- name: Start again, as the playbooks could not make up for a failed try
  ansible.builtin.include_tasks: start_deployment.yml
  when: testbed_played.must_start_over | default(false)

- name: Check that the site serves
  foundation.testbed.twin_state:
    state: checked
  run_once: true # noqa: run-once[task]
  when: testbed_is_twin | default(false)

- name: Deploy each of the node's systems
  ansible.builtin.include_role:
    name: "{{ testbed_roles[system] }}"
  vars:
    testbed_options_only: "{{ testbed_for_a_run | default(false) and system in testbed_deployment.unchanged | default([]) }}"
  loop: "{{ testbed_deploying }}"
  loop_control:
    loop_var: system

- name: Run the roles' handlers
  ansible.builtin.meta: flush_handlers

- name: Deploy the node's container
  ansible.builtin.include_tasks: deploy_container.yml
  when: testbed_serves is defined

- name: Record what is deployed, so that no run judges old code
  foundation.testbed.deployment:
    testbed_id: "{{ testbed_id }}"
    state: finished
    systems: "{{ testbed_deploying }}"
    options: "{{ testbed_options | default({}) }}"

- name: Keep the deployed state
  foundation.testbed.twin_state:
    state: kept
  run_once: true # noqa: run-once[task]
  when: testbed_is_twin | default(false)
