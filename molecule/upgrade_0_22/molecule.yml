---
# A lab, its data, its faults and a run are made by release 0.22.1, and taken over by this one.
ansible:
  env:
    EARLIER_RELEASE: "bd8f4e64"
  playbooks:
    create: ../upgrade/create.yml
    converge: ../upgrade/converge.yml
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - side_effect ../upgrade/heal.yml
    - converge
    - idempotence
    - verify ../shared/etcd ../upgrade/kept
    - side_effect ../upgrade/replay.yml
    - verify ../shared/etcd ../upgrade/kept ../shared/recovered
    - destroy
