---
- name: Converge
  ansible.builtin.import_playbook: foundation.testbed.deploy
