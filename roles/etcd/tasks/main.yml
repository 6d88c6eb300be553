---
- name: Install etcd and its units
  ansible.builtin.include_tasks: install.yml
  when: not testbed_options_only | default(false)

- name: Install another release
  ansible.builtin.include_tasks: conda.yml
  when: etcd_release != "debian"

- name: Apply the member's settings
  ansible.builtin.import_tasks: configure.yml

- name: Wait until the member is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: etcd
    timeout_s: "{{ etcd_healthy_timeout_s }}"
  when: not ansible_check_mode
