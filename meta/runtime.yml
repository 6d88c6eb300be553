---
# Written by `make docs`.
requires_ansible: '>=2.22.0'
action_groups:
  testbed:
    - action
    - ask_contracts
    - baremetal_host
    - call
    - clock
    - container_lab
    - contracts
    - crash_point
    - deployment
    - disk
    - disk_fill
    - enrolment
    - fault
    - fault_info
    - heal
    - healthy
    - install_locust
    - interface
    - lab_keys
    - last_up
    - link
    - lock
    - name_service
    - oci_container
    - partition
    - power
    - power_program
    - pressure
    - process
    - services
    - storage
    - topology
    - vm_lab
plugin_routing:
  modules:
    action:
      action_plugin: foundation.testbed.fault
    call:
      action_plugin: foundation.testbed.fault
    clock:
      action_plugin: foundation.testbed.fault
    crash_point:
      action_plugin: foundation.testbed.fault
    disk:
      action_plugin: foundation.testbed.fault
    disk_fill:
      action_plugin: foundation.testbed.fault
    healthy:
      action_plugin: foundation.testbed.heal
    interface:
      action_plugin: foundation.testbed.fault
    link:
      action_plugin: foundation.testbed.fault
    name_service:
      action_plugin: foundation.testbed.fault
    partition:
      action_plugin: foundation.testbed.fault
    power:
      action_plugin: foundation.testbed.fault
    pressure:
      action_plugin: foundation.testbed.fault
    process:
      action_plugin: foundation.testbed.fault
    storage:
      action_plugin: foundation.testbed.fault
