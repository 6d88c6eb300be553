---
- name: Use an earlier release
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    checkout: "{{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}"
    earlier: "{{ lookup('ansible.builtin.env', 'MOLECULE_EPHEMERAL_DIRECTORY') }}/earlier"
  tasks:
    - name: Check it out from this clone's history
      ansible.builtin.git:
        repo: "{{ checkout }}"
        dest: "{{ earlier }}"
        version: "{{ lookup('ansible.builtin.env', 'EARLIER_RELEASE') }}"
        force: true

    - name: Install the Python libraries and the Ansible of that release
      ansible.builtin.command:
        chdir: "{{ earlier }}"
        argv: [bin/setup, run]
      changed_when: true

    - name: Create the lab, run a scenario, write data and start faults
      ansible.builtin.command:
        chdir: "{{ earlier }}"
        argv:
          - .venv/bin/ansible-playbook
          - --inventory={{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/cluster.yml
          - --extra-vars=testbed_runs_dir={{ testbed_runs_dir }}
          - --extra-vars=scenario={{ earlier }}/tests/integration/scenarios/minority.yml
          - playbooks/provision.yml
          - playbooks/deploy.yml
          - playbooks/run.yml
          - "{{ playbook_dir }}/leave_faults.yml"
      environment:
        PATH: "{{ earlier }}/.venv/bin:{{ lookup('ansible.builtin.env', 'PATH') }}"
        ANSIBLE_CONFIG: "{{ earlier }}/ansible.cfg"
        ANSIBLE_COLLECTIONS_PATH: "{{ earlier }}/.collections"
      changed_when: true
