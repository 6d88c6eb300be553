---
- name: Restore the host
  foundation.testbed.baremetal_host:
    testbed_id: "{{ testbed_id }}"
    state: absent
    consent: "{{ testbed_terms_checksum | default(omit) }}"
    hosts: "{{ groups['testbed_attached_hosts'] | default([]) }}"
    keep_packages: "{{ lab_baremetal_keep_packages }}"
  throttle: 8 # the first logins, of which a jump host takes only ten at once
