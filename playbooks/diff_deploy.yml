---
# A step of diff.yml: only the site's own playbooks, as a run may go on meanwhile.
- name: Deploy the site
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Read the inventory of the twin's site, and unlock its vault
      foundation.testbed.twin_inputs:
      when: not testbed_has_inputs | default(false)

    - name: Run the site's own playbooks
      foundation.testbed.twin_playbooks:
