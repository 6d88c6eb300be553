---
# `testbed diff --upgrade` runs this playbook with the user's Ansible, which may be an old one.
- name: Upgrade the packages, one host at a time
  hosts: "{{ testbed_hosts | default([]) }}"
  become: true
  serial: 1
  gather_facts: false
  tasks:
    - name: Find the package manager
      ansible.builtin.setup:
        gather_subset: ["!all", "!min", pkg_mgr]

    - name: Upgrade all packages
      ansible.builtin.apt:
        update_cache: true
        upgrade: dist
      when: ansible_facts.pkg_mgr == "apt"

    - name: Upgrade all packages # noqa: package-latest name[unique]
      ansible.builtin.package:
        name: "*"
        state: latest
      when: ansible_facts.pkg_mgr != "apt"
