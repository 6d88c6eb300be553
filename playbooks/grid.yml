---
- name: Refuse --limit
  ansible.builtin.import_playbook: refuse_limit.yml
  when: ansible_limit is defined

- name: Deploy a twin that is out of date
  ansible.builtin.import_playbook: deploy_if_outdated.yml

- name: Fill in the grid
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Try each fault on each part
      foundation.testbed.grid:
        system: "{{ scenario | default(omit) }}"
        only: "{{ only | default(omit) }}"
        since: "{{ since | default(omit) }}"
        fail_if_worse: "{{ fail_if_worse | default(omit) }}"
        seed: "{{ seed | default(omit) }}"
        shard: "{{ shard | default(omit) }}"
        resume: "{{ resume | default(omit) }}"
        labs: "{{ labs | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
        findings_dir: "{{ testbed_findings_dir | default(('.' | realpath) ~ '/findings') }}"
