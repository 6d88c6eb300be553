---
- name: Check that the node also runs etcd
  ansible.builtin.assert:
    that: "'etcd' in testbed_applications"
    fail_msg: "{{ inventory_hostname }}: given applications {{ testbed_applications }}; allowed: etcd before mabeam"
    quiet: true

- name: Install the service
  ansible.builtin.include_role:
    name: foundation.testbed.service
  vars:
    service_name: mabeam
    service_title: MABEAM
    service_module: mabeam_service
    service_settings:
      node: "{{ inventory_hostname }}"
      version: "{{ mabeam_version }}"
      etcd: http://127.0.0.1:2379
      listen: ["{{ testbed_address }}", 127.0.0.1]
      port: 4200
      timeout_s: "{{ mabeam_request_timeout_ms / 1000 }}"
      detect_s: "{{ mabeam_detect_ms / 1000 }}"
      safe_s: "{{ mabeam_safe_ms / 1000 }}"
      # foundation's readers need the history, so foundation decides how much of it stays.
      compacts: "{{ groups['foundation'] | default([]) | length == 0 }}"
      coalesces: true
      faulty: "{{ mabeam_faulty }}"

- name: Wait until the node is healthy
  foundation.testbed.healthy:
    testbed_id: "{{ testbed_id }}"
    system: mabeam
    timeout_s: "{{ mabeam_healthy_timeout_s }}"
  when: not ansible_check_mode
