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
    - verify ../../roles/etcd/tests ../../roles/network/tests ../shared/recovered
    - destroy
