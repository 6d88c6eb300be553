---
# End all runs and revert all faults; with -e run=NAME, only those of one run.
- name: Revert the provider's faults
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Revert them, and continue with the nodes even if that fails
      block:
        - name: Stop all power programs, switch nodes on, repair their disks
          foundation.testbed.power_program:
            testbed_id: "{{ testbed_id }}"
            run: "{{ run | default(omit) }}"
          register: heal_power
          when: testbed_id is defined
      rescue:
        - name: Continue with the nodes
          ansible.builtin.debug:
            msg: The nodes that are switched on are still healed.

- name: Heal every enrolled node
  hosts: "{{ 'nodes:observers' if 'observers' in groups else 'all' }}"
  gather_facts: false
  tasks:
    - name: End every run and revert every fault
      timeout: 600
      foundation.testbed.heal:
        testbed_id: "{{ testbed_id }}"
        run: "{{ run | default(omit) }}"
      register: heal_node
      when: testbed_id is defined # a plain inventory may have other hosts too
      ignore_unreachable: true # the last play lists these hosts

- name: Report what was not healed
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    heal_hosts: "{{ groups['nodes'] + groups['observers'] if 'observers' in groups else groups['all'] }}"
    heal_silent: "{{ heal_hosts | map('extract', hostvars) | selectattr('heal_node.unreachable', 'defined') | map(attribute='inventory_hostname') }}"
  tasks:
    - name: Fail if no host belongs to a testbed
      ansible.builtin.fail:
        msg: "testbed_id: is required but missing; set it in the inventory, or add -e testbed_id=NAME"
      when: heal_hosts | map('extract', hostvars) | selectattr('testbed_id', 'defined') | length == 0
      vars:
        testbed_exit: 12 # ExitStatus.BAD_INPUT

    - name: Fail if a power program is still active, or a node may be off
      ansible.builtin.fail:
        msg: "Not switched on: {{ heal_power.msg }}"
      when: heal_power is failed

    - name: Fail if a node does not answer
      ansible.builtin.fail:
        msg: >-
          {{ 'No node of the testbed ' ~ testbed_id ~ ' answers; create them with playbooks/provision.yml'
          if heal_silent | length == heal_hosts | length
          else 'Not healed, no answer from: ' ~ heal_silent | join(', ') }}
      when: heal_silent | length > 0
      vars:
        testbed_exit: 4
