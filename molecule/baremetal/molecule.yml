---
# Bare-metal hosts: enrolled, tested with faults, released, and then exactly as they were before.
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/cluster.yml
        - --extra-vars=testbed_runs_dir=${MOLECULE_EPHEMERAL_DIRECTORY}/runs
        - --extra-vars=testbed_enrol=metal
        - --extra-vars=lab_baremetal_apt_update=false
  playbooks:
    create: create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/tests/support/strangers_absent.yml
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - verify ../shared/etcd
    - side_effect
    - verify ../shared/etcd ../shared/recovered
    - side_effect release.yml
    - destroy
