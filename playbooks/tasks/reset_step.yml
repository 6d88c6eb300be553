---
- name: "Run {{ step }}"
  ansible.builtin.command: "{{ step }}"
  changed_when: true
  throttle: "{{ (step in testbed_reset_in_order | default([])) | int }}"
