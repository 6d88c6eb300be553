---
driver:
  name: molecule-testbed
  system: website # roles/website/system.yml, beside this file
  users: [deploy]
  floating_addresses: [10.103.0.10]
platforms:
  - {name: lb1.staging.example.com, groups: [lb], addresses: {ens18: 10.103.0.11}}
  - {name: lb2.staging.example.com, groups: [lb], addresses: {ens18: 10.103.0.12}}
  - {name: web1.staging.example.com, groups: [web], addresses: {ens18: 10.103.0.21}}
  - {name: web2.staging.example.com, groups: [web], addresses: {ens18: 10.103.0.22}}
  - {name: cache1.staging.example.com, groups: [cache], addresses: {ens18: 10.103.0.31}}
ansible:
  env:
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
  executor:
    args:
      ansible_playbook: [--inventory=../../inventories/staging] # for its variables
  playbooks:
    converge: ../../site.yml
verifier:
  name: testinfra
  directory: ../../tests
scenario:
  test_sequence:
    - destroy
    - create
    - converge
    - idempotence
    - verify
    - side_effect haproxy_hangs # scenarios/haproxy_hangs.yml, beside this file
    - verify
    - side_effect balancer_cut_off
    - verify
    - destroy
