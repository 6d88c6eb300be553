---
- name: Create
  ansible.builtin.import_playbook: foundation.testbed.provision
