---
# The earlier release runs this playbook.
- name: Write data, and leave faults active
  hosts: nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Write data, and record the members
      ansible.builtin.shell: |
        set -e
        etcdctl put kept/{{ inventory_hostname }} written
        etcdctl member list > /var/lib/members
      changed_when: true

- name: Pause n1
  hosts: n1
  gather_facts: false
  tasks:
    - name: Pause etcd
      foundation.testbed.process: {testbed_id: "{{ testbed_id }}", action: pause, for: 1h}

- name: Delay n2
  hosts: n2
  gather_facts: false
  tasks:
    - name: Delay its packets to n1
      foundation.testbed.link: {testbed_id: "{{ testbed_id }}", peers: n1, delay: 200ms, for: 1h}

- name: Switch n3 off
  hosts: n3
  gather_facts: false
  tasks:
    - name: Cut its power
      foundation.testbed.power: {testbed_id: "{{ testbed_id }}", action: "off", for: 1h}
