---
# Build a layer that needs no package source, and boot the node n1 from it.
# `layer` is the text of a file in that layer: each new text is a new layer.
- name: Create one node from a new layer
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    one_node_file: /var/tmp/foundation-testbed-layer
  tasks:
    - name: Write the layer's file
      ansible.builtin.copy:
        content: "{{ layer }}"
        dest: "{{ one_node_file }}"
        mode: "0644"

    - name: Build the layer
      foundation.testbed.container_image:
        nodes: "{{ [node | combine({'packages': [], 'image': {'files': {'/etc/layer': one_node_file}}})] }}"
      vars:
        node: "{{ ['n1'] | foundation.testbed.lab_nodes(hostvars) | first }}"
      register: one_node_image

    - name: Boot the node
      foundation.testbed.container_lab:
        testbed_id: "{{ testbed_id }}"
        nodes: "{{ one_node_image.nodes }}"
        subnet: "{{ testbed_subnet }}"
        gateway: "{{ testbed_gateway }}"
        timeout_s: "{{ lab_container_timeout_s }}"
