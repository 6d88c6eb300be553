---
- name: Release the hosts
  ansible.builtin.import_playbook: foundation.testbed.release

- name: Compare their state with the recorded one
  hosts: nodes:observers
  gather_facts: false
  tasks:
    - name: Read the state of each host
      ansible.builtin.script:
        cmd: "{{ playbook_dir | realpath | quote }}/../../tests/support/host_state.py"
        executable: /usr/bin/python3
      register: state
      changed_when: false

    - name: Check that nothing differs
      ansible.builtin.assert:
        that: before == after
        fail_msg: "{{ before | dict2items | symmetric_difference(after | dict2items) | rejectattr('key', 'eq', 'files') }}
          {{ before.files | dict2items | symmetric_difference(after.files | dict2items) }}"
      vars:
        folder: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}"
        before: "{{ lookup('ansible.builtin.file', folder ~ '/before-' ~ inventory_hostname ~ '.json') | from_json }}"
        after: "{{ state.stdout | from_json }}"
