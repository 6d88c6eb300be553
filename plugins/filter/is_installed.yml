---
DOCUMENTATION:
  name: is_installed
  short_description: Whether a module is installed on the controller (internal)
  version_added: 0.2.0
  author: Foundation Testbed contributors (@foundation)
  description:
    - Lets a role check for an optional collection before it changes anything.
  positional: _input
  options:
    _input:
      description: Fully qualified name of the module.
      type: str
      required: true
EXAMPLES: |
  - name: Check for community.libvirt
    ansible.builtin.assert:
      that: "'community.libvirt.virt' | foundation.testbed.is_installed"
RETURN:
  _value:
    description: Whether Ansible finds the module.
    type: bool
