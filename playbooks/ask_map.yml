---
# For `testbed status --map`: write the map of the site to `testbed_answers_file`.
- name: Map the site
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Watch the hosts without and with the load
      foundation.testbed.site_map:
        dest: "{{ testbed_answers_file }}"
