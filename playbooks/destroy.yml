---
- name: Keep the deployed state of a twin
  hosts: "{{ 'localhost' if testbed_keep | default(false) | bool else [] }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Save the deployed disks
      foundation.testbed.twin_kept:
        state: saved

- name: Remove what a diff has kept
  hosts: "{{ 'localhost' if 'testbed_twin' in groups else [] }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove the base, and the labs of a diff that was killed
      foundation.testbed.diff_step:
        step: "{{ 'tidy' if testbed_keep | default(false) | bool else 'forget' }}"

- name: Release the bare-metal hosts
  ansible.builtin.import_playbook: release.yml

- name: Remove the nodes
  hosts: "{{ groups['testbed_hypervisors'] | default(['localhost'], true) }}"
  connection: local # for a remote hypervisor, the inventory overrides this with ssh
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python if inventory_hostname == 'localhost' else '/usr/bin/python3' }}"
  tasks:
    - name: Remove the nodes with this inventory's provider
      ansible.builtin.include_role:
        name: "foundation.testbed.lab_{{ testbed_provider }}"
        tasks_from: absent.yml
      when: not testbed_attached | default(false)

    - name: Remove a pipeline's record of them, or it would remove the next cluster of this name
      ansible.builtin.file:
        path: "{{ lookup('ansible.builtin.env', 'XDG_STATE_HOME') or '~/.local/state' }}/foundation-testbed/pipeline/{{ testbed_id }}.json"
        state: absent
      delegate_to: localhost
      vars:
        ansible_become: false
        ansible_python_interpreter: "{{ ansible_playbook_python }}"
