---
# The emergency stop of this release, on nodes that still have the agent of the earlier one.
- name: Find the faults of the earlier release
  hosts: nodes
  gather_facts: false
  tasks:
    - name: List the faults
      foundation.testbed.fault_info:
      register: before
      failed_when: before.faults | map(attribute='type') != [expected[inventory_hostname]]
      vars:
        expected: {n1: process, n2: link, n3: power}

- name: Lock the hosts, which heals them
  ansible.builtin.import_playbook: foundation.testbed.lock

- name: Check that no fault is left
  hosts: nodes
  gather_facts: false
  tasks:
    - name: List the faults
      foundation.testbed.fault_info:
      register: after
      failed_when: after.faults != [] or after.lock is none

    - name: Read from this member, which needs a majority
      ansible.builtin.command: etcdctl get kept/n1
      register: read
      until: read is succeeded
      retries: 20
      delay: 1
      changed_when: false

- name: Unlock the hosts
  ansible.builtin.import_playbook: foundation.testbed.unlock
