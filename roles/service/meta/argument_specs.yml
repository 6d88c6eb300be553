---
argument_specs:
  main:
    short_description: Run one of the testbed's own services as a systemd unit
    description: Shared by the roles foundation and mabeam.
    options:
      service_name:
        type: str
        required: true
        description: Name of the unit, of its folder in /opt, of its settings in /etc, and of the role with its files.
      service_title:
        type: str
        required: true
        description: Display name.
      service_module:
        type: str
        required: true
        description: Python package to run.
      service_settings:
        type: dict
        required: true
        description: Settings of the service, written as JSON.
