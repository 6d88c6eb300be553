---
# Each module takes seconds in an emulated guest, so there is one verification fewer than with containers.
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - side_effect
    - verify ../shared/etcd ../shared/network ../shared/recovered
    - destroy
