---
- name: Record the state of an existing host, and install what faults need
  foundation.testbed.baremetal_host:
    testbed_id: "{{ testbed_id }}"
  when: testbed_provider is not defined # hosts of a testbed's inventory are prepared by the role of their provider

- name: Enrol the host in this testbed
  foundation.testbed.enrolment:
    testbed_id: "{{ testbed_id }}"
  throttle: 8 # the first logins, of which a jump host takes only ten at once

- name: Install the agent
  ansible.builtin.import_tasks: agent.yml

- name: Set the clock of a virtual machine
  ansible.builtin.import_tasks: clock.yml
  when: testbed_provider | default('') == "vm"

- name: Export metrics
  ansible.builtin.import_tasks: exporter.yml
  when: testbed_provider is defined and testbed_monitored | default(true)
