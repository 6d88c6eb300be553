---
ansible:
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/cluster.yml
        - --extra-vars=testbed_runs_dir=${MOLECULE_EPHEMERAL_DIRECTORY}/runs
        - --extra-vars=side_effect=consensus_halves
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - verify ../../roles/etcd/tests ../../roles/foundation/tests ../../roles/mabeam/tests
    - side_effect
    - verify ../../roles/etcd/tests ../../roles/foundation/tests ../../roles/mabeam/tests ../shared/recovered
    - destroy
