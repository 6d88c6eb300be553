---
# A file of its own, as this task takes no condition.
- name: Give the tiers the units that the playbooks have left
  ansible.builtin.meta: refresh_inventory
