---
# Shared by every scenario; Molecule finds this file through the link extensions/molecule.
# The collection is the checkout itself, so nothing is to be installed.
prerun: false
dependency:
  name: galaxy
  enabled: false
driver:
  name: default
ansible:
  env:
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/.collections
  executor:
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_SCENARIO_DIRECTORY}/cluster.yml
        - --extra-vars=testbed_runs_dir=${MOLECULE_EPHEMERAL_DIRECTORY}/runs
  playbooks:
    create: ../shared/create.yml
    converge: ../shared/converge.yml
    side_effect: ../shared/side_effect.yml
    destroy: ../shared/destroy.yml
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - idempotence
    - verify ../shared/etcd ../shared/network
    - side_effect
    - verify ../shared/etcd ../shared/network ../shared/recovered
    - destroy
verifier:
  name: testinfra
  env:
    PYTEST_ADDOPTS: --disable-plugin-autoload -p testinfra.plugin --import-mode=importlib
    # what the checks of the testbed's own services share
    PYTHONPATH: ${MOLECULE_PROJECT_DIRECTORY}/roles/service/tests
  options:
    hosts: ansible://nodes
    ansible-inventory: ${MOLECULE_SCENARIO_DIRECTORY}/cluster.yml
