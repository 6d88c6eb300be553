---
argument_specs:
  main:
    short_description: On the controller, verify the keys of all hosts before the first connection
    description: Refuses a host whose key is unknown or has changed.
    options: {}
  enrol:
    short_description: On the hosts, show what would be installed, ask for the testbed's id, and install it
    description: Records the state of each host first, so that it can be restored.
    options:
      testbed_enrol:
        type: str
        description: The testbed's id, as a confirmation for unattended use.
      lab_baremetal_apt_update:
        type: bool
        default: true
        description: Whether to run apt-get update on each host first.
  attach:
    short_description: On running hosts, ask for consent and install only the agent
    description: The host's marker then forbids every deployment and reset.
    options:
      testbed_consent:
        type: bool
        description: The consent, for unattended use.
  release:
    short_description: On the hosts, restore everything
    description: Removes what enrolment and the systems have added.
    options:
      lab_baremetal_keep_packages:
        type: list
        elements: str
        default: []
        description: Packages to keep, because the host's owner now needs them.
  absent:
    short_description: On the controller, report what remains; an earlier play has released the hosts
    description: Changes nothing.
    options: {}
