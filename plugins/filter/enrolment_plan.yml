---
DOCUMENTATION:
  name: enrolment_plan
  short_description: What enrolling would install, as readable text (internal)
  version_added: 0.2.0
  author: Foundation Testbed contributors (@foundation)
  description: Empty if every host is enrolled with all packages that it needs.
  positional: testbed_id
  options:
    _input:
      description: Result of M(foundation.testbed.baremetal_host) in check mode, by host.
      type: dict
      required: true
    testbed_id:
      description: Name of the testbed.
      type: str
      required: true

EXAMPLES: |
  text: "{{ ansible_play_hosts | foundation.testbed.answers(hostvars, 'plan') | foundation.testbed.enrolment_plan(testbed_id) }}"

RETURN:
  _value:
    description: Lines of text.
    type: str
