---
- name: Install the agent
  foundation.testbed.install_agent:
  register: node_agent

- name: Revert faults at every boot, and stop unwanted monitoring
  foundation.testbed.services:
    testbed_id: "{{ testbed_id }}"
    files:
      /etc/systemd/system/foundation-testbed-recover.service: >-
        {{ lookup('ansible.builtin.template', 'foundation-testbed-recover.service.j2') }}
    enabled: [foundation-testbed-recover.service]
    stopped: >-
      {{ [] if testbed_has_metrics | default(true)
         else ['foundation-testbed-exporter.service', 'foundation-testbed-prometheus.service'] }}
