---
- name: Check the host
  foundation.testbed.baremetal_host: &lab_baremetal_attached
    testbed_id: "{{ testbed_id }}"
    consent: "{{ testbed_terms_checksum }}"
    address: "{{ testbed_address }}"
    hosts: "{{ groups['testbed_attached_hosts'] }}"
  check_mode: true
  changed_when: ansible_check_mode and lab_baremetal_plan is changed
  register: lab_baremetal_plan
  throttle: 8 # the first logins, of which a jump host takes only ten at once

- name: Ask for consent to the hosts, the faults and the load
  foundation.testbed.confirm_attaching:
  run_once: true
  when: ansible_play_hosts | map('extract', hostvars, ['lab_baremetal_plan', 'enrolled']) is not all

- name: Attach the host
  when: not ansible_check_mode
  block:
    - name: Record the consent
      foundation.testbed.baremetal_host: *lab_baremetal_attached

    - name: Install the agent
      ansible.builtin.include_role:
        name: foundation.testbed.node
        tasks_from: agent.yml
      vars:
        node_python: /usr/local/lib/foundation-testbed/python

    - name: Tell the agent its units
      foundation.testbed.deployment:
        testbed_id: "{{ testbed_id }}"
        state: provisioned
