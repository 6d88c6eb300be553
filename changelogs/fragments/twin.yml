---
major_changes:
  - >-
    A cluster can be a sealed twin of the site that an Ansible repository deploys (``twin`` in ``cluster.yml``), with
    its host names, groups, variables, addresses and interface names, in containers or virtual machines. The user's own
    ``ansible-playbook`` deploys it, and nothing in it reaches the original hosts. A twin needs ``nftables`` on the controller.
