---
# Text is split into words, in which $NAME and ~ are expanded. A mapping has the exact words, and the nodes that run them.
- name: "Run {{ step if step is string else step.argv | join(' ') }}"
  ansible.builtin.command:
    cmd: "{{ step if step is string else omit }}"
    argv: "{{ omit if step is string else step.argv }}"
    expand_argument_vars: "{{ step is string }}"
  when: step is string or inventory_hostname in step.nodes
  changed_when: testbed_renewing | default(true)
  throttle: "{{ (step in testbed_reset_in_order | default([])) | int }}"
