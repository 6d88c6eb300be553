---
- name: Record the scenario's options on the node
  ansible.builtin.copy:
    src: "{{ testbed_folder }}/role_variables.json"
    dest: /var/lib/foundation-testbed/role_variables.json
    mode: "0644"

- name: Deploy the system again
  ansible.builtin.include_role:
    name: "{{ testbed_roles[testbed_plan.scenario.system] }}"
