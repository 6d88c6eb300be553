---
# A step of diff.yml: deploy a revision on new hosts.
- name: Create the nodes
  ansible.builtin.import_playbook: create_nodes.yml

- name: Prepare the nodes
  ansible.builtin.import_playbook: prepare_nodes.yml

- name: Deploy the site
  ansible.builtin.import_playbook: diff_deploy.yml
  vars:
    testbed_has_inputs: true

- name: Look at the site
  ansible.builtin.import_playbook: diff_check.yml
