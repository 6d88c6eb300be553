---
- name: Make the names of the containers resolve
  ansible.builtin.blockinfile:
    path: /etc/hosts
    block: "{{ testbed_host_lines | join('\n') }}"
    marker: "# {mark} foundation-testbed"
    insertbefore: BOF
  vars:
    ansible_remote_tmp: /tmp # Ansible would warn that it creates its usual folder
  when: testbed_host_lines is defined

- name: Forget the addresses that services no longer have
  ansible.builtin.lineinfile:
    path: /etc/hosts
    regexp: "{{ testbed_stale_host_line }}"
    state: absent
  vars:
    ansible_remote_tmp: /tmp
  when: testbed_stale_host_line is defined and testbed_provider != 'baremetal'

- name: Set up the topology
  ansible.builtin.import_tasks: topology.yml
  when: inventory_hostname in groups['nodes']

- name: Check that all hosts reach each other with the expected hops and latency
  foundation.testbed.reach:
    peers: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'testbed_address'))) }}"
    expected: "{{ testbed_expected | default({}) }}"
    timeout_s: "{{ network_timeout_s }}"
  when: not testbed_is_twin | default(false) # the site's own firewalls decide that
