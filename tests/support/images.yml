---
# Build the images of an inventory's containers or virtual machines, and start none of them.
- name: Build the images
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Build the root file systems
      foundation.testbed.container_image:
        nodes: "{{ groups['provider_' ~ testbed_provider] | foundation.testbed.lab_nodes(hostvars) }}"
      register: images_built

    - name: Build the disks
      foundation.testbed.vm_image:
        nodes: "{{ images_built.nodes }}"
      when: testbed_provider == 'vm'
