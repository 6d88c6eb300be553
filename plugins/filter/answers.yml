---
DOCUMENTATION:
  name: answers
  short_description: Results of a registered task on each host (internal)
  version_added: 0.1.0
  author: Foundation Testbed contributors (@foundation)
  description: Collects one registered variable of many hosts; a host without it gets an empty mapping.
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
    variable:
      description: Name of the registered variable.
      type: str
      required: true
EXAMPLES: |
  - ansible.builtin.debug:
      msg: "{{ groups['nodes'] | foundation.testbed.answers(hostvars, 'lab_baremetal_plan') }}"
RETURN:
  _value:
    description: The variable's value by host.
    type: dict
