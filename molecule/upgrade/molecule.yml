---
# A lab, its data, its faults and a run are made by the release of format 1, and taken over by this one.
ansible:
  env:
    EARLIER_RELEASE: "6b88768"
  playbooks:
    create: create.yml
    converge: converge.yml
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - side_effect heal.yml
    - converge
    - idempotence
    - verify ../shared/etcd kept
    - side_effect replay.yml
    - verify ../shared/etcd kept ../shared/recovered
    - destroy
