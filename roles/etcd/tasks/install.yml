---
- name: Install etcd
  ansible.builtin.apt:
    name: "{{ testbed_packages }}"
    install_recommends: false
  when: testbed_provider == "baremetal"

- name: Install the operator's actions
  ansible.builtin.copy:
    src: actions.py
    dest: /opt/etcd/
    mode: "0644"
    directory_mode: "0755"

- name: Let systemd restart a member that dies
  ansible.builtin.copy:
    src: etcd.service.d
    dest: /etc/systemd/system/
    mode: "0644"
    directory_mode: "0755"
  register: etcd_unit

- name: Install or remove the membership keeper
  ansible.builtin.include_tasks: "{{ 'keep_members.yml' if etcd_replace_dead_members | bool else 'leave_members.yml' }}"

- name: Note whether the member needs a restart
  ansible.builtin.set_fact:
    etcd_is_outdated: "{{ etcd_changes | select('changed') | length > 0 }}"
  vars:
    etcd_changes:
      - "{{ etcd_unit }}"
      - "{{ etcd_membership }}"
      - "{{ etcd_keeper | default({}) }}"
      - "{{ etcd_keeper_settings | default({}) }}"
      - "{{ etcd_keeper_unit | default({}) }}"
