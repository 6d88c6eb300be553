---
- name: Prepare the nodes
  ansible.builtin.import_playbook: foundation.testbed.provision

- name: Deploy the systems
  ansible.builtin.import_playbook: foundation.testbed.deploy
