---
# Nodes of another release are upgraded to this one, keep their data, and need no further changes.
ansible:
  playbooks:
    converge: converge.yml
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - side_effect other_release.yml
    - converge
    - idempotence
    - verify ../../../roles/etcd/tests kept
    - side_effect
    - verify ../../../roles/etcd/tests kept ../shared/recovered
    - destroy
