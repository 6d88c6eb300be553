---
- name: Heal
  ansible.builtin.import_playbook: foundation.testbed.heal
