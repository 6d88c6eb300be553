---
- name: Refuse --limit
  ansible.builtin.import_playbook: refuse_limit.yml
  when: ansible_limit is defined

- name: Deploy a twin that is out of date
  ansible.builtin.import_playbook: deploy_if_outdated.yml

- name: Search
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Find, shrink and certify failures
      foundation.testbed.search:
        scenario: "{{ scenario | default('') }}"
        budget: "{{ budget | default(omit) }}"
        min_episodes: "{{ min_episodes | default(omit) }}"
        seed: "{{ seed | default(omit) }}"
        shard: "{{ shard | default(omit) }}"
        resume: "{{ resume | default(omit) }}"
        fail_fast: "{{ fail_fast | default(omit) }}"
        labs: "{{ labs | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
        findings_dir: "{{ testbed_findings_dir | default(('.' | realpath) ~ '/findings') }}"
