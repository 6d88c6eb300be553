---
- name: Destroy
  ansible.builtin.import_playbook: foundation.testbed.destroy
