---
- name: Check the arguments
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Require a scenario before anything is created
      ansible.builtin.fail:
        msg: "scenario: is required but missing; add -e scenario=NAME"
      when: scenario is not defined and ansible_limit is not defined
      vars:
        testbed_exit: 12 # ExitStatus.BAD_INPUT

- name: Create the nodes
  ansible.builtin.import_playbook: "{{ 'refuse_limit.yml' if ansible_limit is defined else 'provision.yml' }}"

- name: Deploy the systems
  ansible.builtin.import_playbook: deploy.yml

- name: Verify health
  ansible.builtin.import_playbook: verify.yml

- name: Run the scenario
  ansible.builtin.import_playbook: run.yml
