---
- name: Install etcd
  ansible.builtin.apt:
    name: "{{ testbed_packages }}"
    install_recommends: false
  when: testbed_provider == "baremetal"

- name: Install another release
  ansible.builtin.include_tasks: conda.yml
  when: etcd_release != "debian"

- name: Install the operator's actions
  ansible.builtin.copy:
    src: actions.py
    dest: /opt/etcd/
    mode: "0644"
    directory_mode: "0755"

- name: Configure the member
  ansible.builtin.template:
    src: etcd.env.j2
    dest: /etc/default/etcd
    mode: "0644"
  register: etcd_configuration

- name: Let systemd restart a member that dies
  ansible.builtin.copy:
    src: etcd.service.d
    dest: /etc/systemd/system/
    mode: "0644"
    directory_mode: "0755"
  register: etcd_unit

- name: Install or remove the membership keeper
  ansible.builtin.include_tasks: "{{ 'keep_members.yml' if etcd_replace_dead_members | bool else 'leave_members.yml' }}"

# One task instead of a start and a handler, which could restart etcd and cause a second election.
- name: Start the member, or restart it if its configuration changed
  ansible.builtin.systemd_service:
    name: etcd.service
    state: "{{ (etcd_changes | select('changed') | length > 0) | ternary('restarted', 'started') }}"
    enabled: true
    daemon_reload: "{{ [etcd_unit, etcd_membership, etcd_keeper_unit | default({})] | select('changed') | length > 0 }}"
  vars:
    etcd_changes:
      - "{{ etcd_configuration }}"
      - "{{ etcd_unit }}"
      - "{{ etcd_membership }}"
      - "{{ etcd_keeper | default({}) }}"
      - "{{ etcd_keeper_settings | default({}) }}"
      - "{{ etcd_keeper_unit | default({}) }}"

- name: Wait until the member is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: etcd
    timeout_s: "{{ etcd_healthy_timeout_s }}"
  when: not ansible_check_mode
