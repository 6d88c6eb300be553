---
DOCUMENTATION:
  name: lab_nodes
  short_description: Node options for the container modules, from inventory variables (internal)
  version_added: 0.1.0
  author: Foundation Testbed contributors (@foundation)
  description: Collects name, address, packages and limits of hosts into the list that the container modules expect.
  options:
    _input:
      description: Names of hosts.
      type: list
      elements: str
      required: true
    hostvars:
      description: The C(hostvars) of the play.
      type: dict
      required: true
EXAMPLES: |
  - foundation.testbed.container_image:
      nodes: "{{ groups['provider_container'] | foundation.testbed.lab_nodes(hostvars) }}"
RETURN:
  _value:
    description: One mapping for each host.
    type: list
    elements: dict
