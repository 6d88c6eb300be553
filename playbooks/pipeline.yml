---
# Run the stages of pipeline.yml for a context (feature, main or release), on this machine.
- name: Run the CI pipeline
  hosts: localhost
  connection: local
  gather_facts: false
  tasks:
    - name: Run the stages, each with its own cluster
      foundation.testbed.pipeline:
        pipeline: "{{ pipeline | default(('.' | realpath) ~ '/pipeline.yml') }}"
        context: "{{ context | default('feature') }}"
        start: "{{ from | default(omit) }}"
        limit_scale: "{{ limit_scale | default(omit) }}"
        runs_dir: "{{ testbed_runs_dir | default(('.' | realpath) ~ '/runs') }}"
