---
# Record the start of a deployment, and run the playbooks of a twin.
- name: Take away what a run or an unfinished deployment has left
  foundation.testbed.twin_state:
    state: clean
  run_once: true # noqa: run-once[task]
  when: testbed_is_twin | default(false)

- name: Check that the host is enrolled, and record the start
  foundation.testbed.deployment:
    testbed_id: "{{ testbed_id }}"
    state: started
    systems: "{{ testbed_deploying }}"
  register: testbed_deployment

- name: Finish a restore
  foundation.testbed.twin_state:
    state: started
  run_once: true # noqa: run-once[task]
  register: testbed_restarted
  when: testbed_is_twin | default(false)

# A reset has tried again and again to start what fails, so systemd would refuse the playbooks' start.
- name: Clear the start limits of all units # noqa: command-instead-of-module
  ansible.builtin.command: systemctl reset-failed
  changed_when: true
  when: testbed_is_twin | default(false) and (testbed_is_repair | default(false) or testbed_restarted is changed)

- name: Run the site's own playbooks
  foundation.testbed.twin_playbooks:
  run_once: true # noqa: run-once[task]
  register: testbed_played
  when: testbed_is_twin | default(false)
