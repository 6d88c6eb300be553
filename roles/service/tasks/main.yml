---
- name: Install the service's packages and code
  ansible.builtin.include_tasks: install.yml
  when: not testbed_options_only | default(false)

- name: Configure and start the service, or restart it if something changed
  foundation.testbed.services:
    testbed_id: "{{ testbed_id }}"
    files: "{{ dict(service_files) }}"
    started: ["{{ service_name }}.service"]
    restarted: "{{ not testbed_options_only | default(false) and service_code is changed }}"
  vars:
    service_files:
      - - /etc/{{ service_name }}.json
        - "{{ service_settings | to_nice_json(sort_keys=true) }}\n"
      - - /etc/systemd/system/{{ service_name }}.service
        - "{{ lookup('ansible.builtin.template', 'service.unit.j2') }}"
