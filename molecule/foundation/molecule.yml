---
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/cluster.yml
        - --extra-vars=testbed_runs_dir=${MOLECULE_EPHEMERAL_DIRECTORY}/runs
        - --extra-vars=side_effect=registry_partition
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - verify ../shared/etcd ../shared/foundation
    - side_effect
    - verify ../shared/etcd ../shared/foundation ../shared/recovered
    - destroy
