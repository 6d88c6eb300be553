# An example for bare metal: three hosts and an observer. The addresses are from a documentation network
# (RFC 5737); replace them with your own. docs/guides/baremetal.md explains each step.
plugin: foundation.testbed.cluster
provider: baremetal
testbed_id: lab
node_count: 3
partition_tolerance: 1
applications: [etcd]

baremetal:
  # ssh settings for all hosts. Variables in group_vars/ or host_vars/ (ansible_user, ansible_port, ...) override them.
  ssh:
    user: admin
    become: true
    key: ~/.ssh/id_ed25519
  # Next to this file. Written by you, or by provision.yml after you have confirmed the fingerprints.
  known_hosts: known_hosts
  observers:
    - address: 192.0.2.20

nodes:
  - name: n1
    address: 192.0.2.11
    # printed by `ssh-keygen -l -f /etc/ssh/ssh_host_ed25519_key.pub` on the host's console
    # host_key: SHA256:...
    power:
      switch: redfish
      address: 192.0.2.111
      user: testbed
      password: "{{ vault_bmc_password }}"
      ca: /etc/ssl/certs/lab-ca.pem
      # or, for a factory certificate, the output of `openssl x509 -noout -fingerprint -sha256`
      # fingerprint: AB:CD:...
  - name: n2
    address: 192.0.2.12
    power:
      switch: ipmi
      address: 192.0.2.112
      user: testbed
      password: "{{ vault_bmc_password }}"
      # privilege: operator
  - name: n3
    address: 192.0.2.13
    # no management controller: its own kernel resets it (faults crash, reboot, panic; not off)
    power:
      switch: sysrq
