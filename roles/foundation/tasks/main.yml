---
- name: Check that the node also runs etcd
  ansible.builtin.assert:
    that: "'etcd' in testbed_applications"
    fail_msg: "{{ inventory_hostname }}: given applications {{ testbed_applications }}; allowed: etcd before foundation"
    quiet: true

- name: Apply the option of etcd's election timeout
  ansible.builtin.include_role:
    name: "{{ testbed_roles.etcd }}"
    tasks_from: configure.yml
  vars:
    testbed_options_only: true # noqa: var-naming[no-role-prefix]
  when: "'etcd' not in testbed_deploying | default(['etcd'])"

- name: Install the service
  ansible.builtin.include_role:
    name: foundation.testbed.service
  vars:
    service_name: foundation
    service_title: Foundation
    service_module: foundation_service
    service_settings:
      node: "{{ inventory_hostname }}"
      version: "{{ foundation_version }}"
      etcd: http://127.0.0.1:2379
      listen: ["{{ testbed_address }}", 127.0.0.1]
      port: 4100
      timeout_s: "{{ foundation_request_timeout_ms / 1000 }}"
      detect_s: "{{ foundation_detect_ms / 1000 }}"
      safe_s: "{{ foundation_safe_ms / 1000 }}"
      slow_link_s: "{{ foundation_slow_link_ms / 1000 }}"
      compacts: true
      faulty: "{{ foundation_faulty }}"

- name: Wait until the node is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: foundation
    timeout_s: "{{ foundation_healthy_timeout_s }}"
  when: not ansible_check_mode
