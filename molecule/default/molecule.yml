---
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - verify ../shared/etcd ../shared/network
    - side_effect cut.yml
    - verify during
    - side_effect ../shared/heal.yml
    - side_effect
    - verify ../shared/etcd ../shared/network ../shared/recovered
    - destroy
