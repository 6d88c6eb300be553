---
- name: Create hosts that stand in for bare metal
  ansible.builtin.import_playbook: "{{ playbook_dir | realpath }}/../../tests/support/strangers.yml"

- name: Record their state
  hosts: nodes:observers
  gather_facts: false
  tasks:
    - name: Read the state of each host
      ansible.builtin.script:
        cmd: "{{ playbook_dir | realpath | quote }}/../../tests/support/host_state.py"
        executable: /usr/bin/python3
      register: state
      changed_when: false

    - name: Store it
      ansible.builtin.copy:
        content: "{{ state.stdout }}"
        dest: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/before-{{ inventory_hostname }}.json"
        mode: "0600"
      delegate_to: localhost
      connection: local

- name: Enrol the hosts
  ansible.builtin.import_playbook: foundation.testbed.provision
