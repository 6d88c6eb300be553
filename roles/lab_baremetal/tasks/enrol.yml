---
- name: Check the host and what would be installed
  foundation.testbed.baremetal_host: &lab_baremetal_host
    testbed_id: "{{ testbed_id }}"
    packages: "{{ testbed_packages }}"
    units: "{{ testbed_units }}"
    config_paths: "{{ testbed_config_paths }}"
    data_paths: "{{ testbed_data_paths }}"
    ports: "{{ testbed_ports }}"
    update: "{{ lab_baremetal_apt_update }}"
  check_mode: true
  changed_when: ansible_check_mode and lab_baremetal_plan is changed
  register: lab_baremetal_plan
  throttle: 8 # the first logins, of which a jump host takes only ten at once

- name: Show what will be installed on all hosts
  ansible.builtin.debug:
    msg: "{{ lab_baremetal_lines }}"
  vars:
    lab_baremetal_lines: "{{ ansible_play_hosts | foundation.testbed.answers(hostvars, 'lab_baremetal_plan') | foundation.testbed.enrolment_plan(testbed_id) }}"
  run_once: true
  when: lab_baremetal_lines | length > 0

- name: Ask for the testbed's id
  ansible.builtin.pause:
    prompt: Type the testbed's id ({{ testbed_id }}) to install
  run_once: true
  register: lab_baremetal_answer
  when:
    - ansible_play_hosts | map('extract', hostvars) | selectattr('lab_baremetal_plan.enrolled', 'false') | length > 0
    - testbed_enrol is not defined
    - not ansible_check_mode

- name: Stop unless the id is confirmed
  ansible.builtin.assert:
    that: lab_baremetal_given == testbed_id
    fail_msg: >-
      given {{ lab_baremetal_given | to_json }}; allowed: {{ testbed_id }}, the testbed's id, when asked or as
      -e testbed_enrol={{ testbed_id }}; nothing was installed
    quiet: true
  vars:
    lab_baremetal_given: "{{ testbed_enrol | default(lab_baremetal_answer.user_input | default('')) }}"
  when:
    - not lab_baremetal_plan.enrolled
    - not ansible_check_mode

- name: Record the host's original state, and install
  foundation.testbed.baremetal_host: *lab_baremetal_host
  when: not ansible_check_mode
