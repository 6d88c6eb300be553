---
# A step of diff.yml: look at a site that was just deployed, keep its state, and boot it.
- name: Look at the site
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until the site serves, and look at it
      foundation.testbed.diff_step:
        step: check

- name: Boot the site
  hosts: localhost
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Propose tiers and a load
      foundation.testbed.twin_tiers:
      when: testbed_fills | default(false)

    - name: Read the units of the twin again
      ansible.builtin.import_tasks: tasks/read_deployed_units.yml

    - name: Keep the deployed state, boot all hosts from it, and look again
      foundation.testbed.diff_step:
        step: boot

    - name: Save the deployed disks
      foundation.testbed.twin_kept:
        state: saved
      when: testbed_keep | default(false)
