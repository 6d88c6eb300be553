---
# One task instead of a start and a handler, which could restart etcd and cause a second election.
- name: Configure and start the member, or restart it if something changed
  foundation.testbed.services:
    testbed_id: "{{ testbed_id }}"
    files:
      /etc/default/etcd: "{{ lookup('ansible.builtin.template', 'etcd.env.j2') }}"
    started: [etcd.service]
    restarted: "{{ not testbed_options_only | default(false) and etcd_is_outdated }}"
