---
# For `testbed status`: write what every host answers to `testbed_answers_file`. Changes nothing on the hosts.
- name: Ask every host
  hosts: nodes:observers
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: List the active faults
      foundation.testbed.fault_info:
      register: status_faults
      throttle: 8 # the first logins, of which a jump host takes only ten at once
      timeout: 60
      failed_when: false

    - name: Ask for the health of each system
      foundation.testbed.healthy:
        testbed_id: "{{ testbed_id }}"
        system: "{{ item }}"
        timeout_s: 0
      loop: "{{ testbed_applications | default([]) if 'lock' in status_faults else [] }}"
      register: status_health
      timeout: 60
      failed_when: false

    - name: Ask whether a twin needs a reset, or is not well deployed
      foundation.testbed.twin_state:
        state: due
      run_once: true # noqa: run-once[task]
      register: status_reset
      when: testbed_is_twin | default(false)

    - name: Keep the answers
      ansible.builtin.set_fact:
        status_answer:
          name: "{{ inventory_hostname }}"
          cluster: "{{ testbed_id }}"
          provider: "{{ testbed_provider | default('baremetal') }}"
          address: "{{ testbed_address }}"
          is_observer: "{{ inventory_hostname not in groups.nodes }}"
          is_job: "{{ testbed_is_job | default(false) }}"
          reset_is_due: "{{ status_reset.is_due | default(false) }}"
          problems: "{{ status_reset.problems | default([]) }}"
          fault_info: "{{ status_faults }}"
          healthy: "{{ status_health.results | default([]) }}"

- name: Write the answers
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Write the answers of all hosts
      ansible.builtin.copy:
        content: "{{ (groups.nodes + groups.observers) | unique | map('extract', hostvars, 'status_answer') | to_json }}"
        dest: "{{ testbed_answers_file }}"
        mode: "0600"
