---
- name: Run the episodes of a file in one lab
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run them, and keep their records and outcomes beside the file
      episodes:
        labs: "1"
        runs_dir: "{{ folder }}"
        findings_dir: "{{ folder }}"
