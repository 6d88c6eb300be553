---
# For `testbed doctor`: write what each machine is missing into `testbed_answers_folder`. Changes nothing else.
- name: Examine this machine and the hosts that already exist
  hosts: "{{ ['localhost'] + groups['testbed_hypervisors'] | default([]) + groups['provider_baremetal'] | default([]) }}"
  gather_facts: false
  tasks:
    - name: List what the machine is missing
      foundation.testbed.examine:
      throttle: 8 # the first logins, of which a jump host takes only ten at once
      timeout: 120
