---
# End all runs on all hosts of the inventory, and refuse new ones until unlock.yml is run.
- name: Lock every host
  hosts: nodes:observers
  gather_facts: false
  tasks:
    - name: Refuse every run and every fault from now on
      foundation.testbed.lock: &lock
        testbed_id: "{{ testbed_id }}"
        by: "{{ lookup('ansible.builtin.env', 'SUDO_USER') or lookup('ansible.builtin.env', 'USER') or omit }}"
        reason: "{{ reason | default(omit) }}"
      register: lock_first
      throttle: 8 # the first logins, of which a jump host takes only ten at once
      ignore_unreachable: true
      failed_when: false # a host that is off, or whose disk is full, must be healed first

- name: End active runs and faults
  ansible.builtin.import_playbook: heal.yml

- name: Lock the hosts that had to be healed first
  hosts: nodes:observers
  gather_facts: false
  tasks:
    - name: Refuse every run and every fault from now on
      foundation.testbed.lock: *lock
      when: lock_first.lock is not defined
