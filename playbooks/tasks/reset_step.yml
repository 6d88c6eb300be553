---
- name: "Run {{ step }}"
  ansible.builtin.command: "{{ step }}"
  changed_when: testbed_renewing | default(true)
  throttle: "{{ (step in testbed_reset_in_order | default([])) | int }}"
