---
- name: Create the nodes
  ansible.builtin.import_playbook: create_nodes.yml

- name: Prepare the nodes
  ansible.builtin.import_playbook: prepare_nodes.yml
