---
- name: Return to the deployed state
  foundation.testbed.twin_state:
    state: restored
  run_once: true # noqa: run-once[task]
  register: testbed_restored

- name: Repair what the restore has left unhealthy
  when: testbed_restored.needs_playbooks
  block:
    - name: Deploy all of the node's systems again
      ansible.builtin.include_tasks: deploy_systems.yml
      vars:
        testbed_deploying: "{{ testbed_applications }}"
        testbed_is_repair: true

    - name: Wait until the site is healthy
      foundation.testbed.twin_state:
        state: healthy
      run_once: true # noqa: run-once[task]
