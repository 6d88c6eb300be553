---
- name: Create the nodes
  hosts: "{{ groups['testbed_hypervisors'] | default(['localhost'], true) }}"
  connection: local # for a remote hypervisor, the inventory overrides this with ssh
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python if inventory_hostname == 'localhost' else '/usr/bin/python3' }}"
  tasks:
    - name: Fetch the images of the systems
      foundation.testbed.oci_images:
        build: "{{ testbed_build | default(omit) }}"
      when: testbed_has_images | default(false) or testbed_build | default(false) | bool

    - name: Read the inventory of the twin's site, and unlock its vault
      foundation.testbed.twin_inputs:
      when: testbed_is_twin | default(false)

    - name: Make hosts of the user's own images
      foundation.testbed.twin_images:
      register: testbed_own_images
      when: testbed_has_own_images | default(false)

    - name: Create the nodes with this inventory's provider
      ansible.builtin.include_role:
        name: "foundation.testbed.lab_{{ testbed_provider }}"
      when: not testbed_attached | default(false)

    # Later, this would also undo the preparation of the nodes.
    - name: Take from a twin what a run or an unfinished deployment has left
      foundation.testbed.twin_state:
        state: clean
      when: testbed_is_twin | default(false)

- name: Enrol the bare-metal hosts
  ansible.builtin.import_playbook: enrol.yml
