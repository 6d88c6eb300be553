---
DOCUMENTATION:
  name: failures
  short_description: The error of a failed task, in one line (internal)
  version_added: 0.2.0
  author: Foundation Testbed contributors (@foundation)
  description:
    - Returns the message of a failed task; for a loop, the message of each failed item.
  positional: _input
  options:
    _input:
      description: Result of the task, as in C(ansible_failed_result).
      type: dict
      required: true
EXAMPLES: |
  - name: Report the failure
    ansible.builtin.fail:
      msg: "{{ ansible_failed_task.name }}: {{ ansible_failed_result | foundation.testbed.failures }}"
RETURN:
  _value:
    description: The message.
    type: str
