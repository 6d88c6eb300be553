---
- name: Install Prometheus
  ansible.builtin.apt:
    name: prometheus
    install_recommends: false
  when: testbed_provider == "baremetal" and testbed_has_metrics | default(true)
  notify: Disable the package's own Prometheus service

- name: Install the load generators' packages
  ansible.builtin.apt:
    name: "{{ testbed_packages }}"
    install_recommends: false
  when: testbed_provider == "baremetal"

- name: Run Prometheus on the first observer
  foundation.testbed.services:
    testbed_id: "{{ testbed_id }}"
    files:
      /etc/foundation-testbed/prometheus.yml: "{{ lookup('ansible.builtin.template', 'prometheus.yml.j2') }}"
      /etc/systemd/system/foundation-testbed-prometheus.service: >-
        {{ lookup('ansible.builtin.template', 'foundation-testbed-prometheus.service.j2') }}
    started: [foundation-testbed-prometheus.service]
  when: inventory_hostname == groups['observers'][0] and testbed_monitored | default(true)
