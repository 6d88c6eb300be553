---
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - verify ../../roles/etcd/tests ../../roles/network/tests
    - side_effect cut.yml
    - verify during
    - side_effect ../../playbooks/heal.yml
    - side_effect
    - verify ../../roles/etcd/tests ../../roles/network/tests ../shared/recovered
    - destroy
