---
- name: Find the hypervisor's address on the machine's network
  ansible.builtin.command:
    argv: [ip, -json, route, get, "{{ testbed_lab_address | default(testbed_address) }}"]
  delegate_to: "{{ testbed_hypervisor_host | default('localhost') }}"
  register: node_route
  changed_when: false
  check_mode: false

- name: Keep the clock in step with the hypervisor
  foundation.testbed.services:
    testbed_id: "{{ testbed_id }}"
    files:
      /etc/systemd/system/foundation-testbed-clock.service: >-
        {{ lookup('ansible.builtin.template', 'foundation-testbed-clock.service.j2') }}
    started: [foundation-testbed-clock.service]
    restarted: "{{ node_agent is changed }}"
