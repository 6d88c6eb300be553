---
# The side effect is the fault: a partition under load, which fails this step unless the verdict is pass.
- name: Cut off a minority, under load
  ansible.builtin.import_playbook: foundation.testbed.run
  vars:
    scenario: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}/tests/integration/scenarios/{{ side_effect | default('minority') }}.yml"
