---
# provision.yml, deploy.yml and verify.yml, without the steps for which nothing has changed on any host.
- name: Create the nodes
  ansible.builtin.import_playbook: create_nodes.yml

- name: Look for changes
  hosts: nodes:observers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Compare the node with the last testbed up
      foundation.testbed.last_up:
        testbed_id: "{{ testbed_id }}"
      register: testbed_last_up

- name: Prepare the nodes
  ansible.builtin.import_playbook: prepare_nodes.yml
  vars:
    testbed_prepared: "{{ (groups.nodes + groups.observers) | map('extract', hostvars, ['testbed_last_up', 'prepared']) is all }}"

- name: Deploy the systems
  ansible.builtin.import_playbook: deploy.yml
  vars:
    testbed_deployed: &deployed "{{ (groups.nodes + groups.observers) | map('extract', hostvars, ['testbed_last_up', 'deployed']) is all }}"

- name: Record the state of the nodes
  hosts: "{{ [] if testbed_deployed | default(false) else 'nodes:observers' }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    testbed_deployed: *deployed
  tasks:
    - name: Record what this testbed up has left
      foundation.testbed.last_up:
        testbed_id: "{{ testbed_id }}"
        record: "{{ testbed_last_up.inputs }}"

- name: Compare the tiers with what the playbooks have started
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Propose tiers, or name the services that they leave out
      foundation.testbed.twin_tiers:
      when: testbed_is_twin | default(false)

- name: Verify health
  ansible.builtin.import_playbook: verify.yml
