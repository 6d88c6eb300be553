---
# Bring a twin up from the state that `testbed down --keep` has kept, without its playbooks.
- name: Boot the kept state
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Find those of the user's own images that new hosts would get
      foundation.testbed.twin_images:
      check_mode: true
      register: testbed_own_images
      when: testbed_has_own_images | default(false)

    - name: Find the images that new nodes would get
      foundation.testbed.container_image:
        nodes: "{{ groups['provider_container'] | default([]) | foundation.testbed.lab_nodes(hostvars) }}"
        given: "{{ testbed_own_images.nodes | default({}) }}"
        state_dir: "{{ testbed_state_dir }}"
      check_mode: true
      register: testbed_images
      when: testbed_provider == "container"

    - name: Boot all nodes from their kept disks
      foundation.testbed.twin_kept:
        state: booted
        nodes: "{{ testbed_images.nodes | default([]) }}"

    - name: Read the inventory of the twin's site, and unlock its vault
      foundation.testbed.twin_inputs:

- name: Prepare the nodes
  ansible.builtin.import_playbook: prepare_nodes.yml

- name: Wait for the site
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until the site is as it was deployed
      foundation.testbed.twin_kept:
        state: serving

- name: Verify health
  ansible.builtin.import_playbook: verify.yml
