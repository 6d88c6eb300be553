#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/process.py.

from __future__ import annotations

DOCUMENTATION = r"""
module: process
short_description: Kill, terminate, stop, pause, restart or repeatedly crash processes of a node
description:
  - Acts on the processes of services, or on those whose command line matches a pattern. By default
    it acts on the services of the node's systems.
  - A container of Docker or Podman is hit with the service that waits for it. Any other is a service
    of its own, such as C(shop-api.docker). So is a program under supervisor, such as C(worker.supervisor),
    and the service of a user who lingers, such as C(web.app.user).
  - What ran before runs again at the end, except processes found by O(pattern) that belong to no
    service. PID 1, ssh, dbus, and the services of systemd and the testbed are never touched.
  - C(kill) sends SIGKILL and C(terminate) SIGTERM, once, at the start. The service's own supervision
    may restart it, unless O(hold=true).
  - C(stop) is C(systemctl stop), and keeps the service down until the end.
  - C(pause) stops all processes with SIGSTOP until the end, including new ones.
  - C(restart) is C(systemctl restart). C(crash_loop) sends SIGKILL at every O(interval) until the
    end.
extends_documentation_fragment:
  - foundation.testbed.fault_module
  - foundation.testbed.fault_module.max_down
options:
  action:
    description:
      - What to do to the processes.
      - Required with O(state=present).
    type: str
    choices:
      - kill
      - terminate
      - stop
      - pause
      - restart
      - crash_loop
  unit:
    description:
      - 'The services to hit. With tiers, one that only other nodes have is an error. Default: those
        of the node''s systems.'
    type: list
    elements: str
  pattern:
    description:
      - 'Instead of C(unit): hits the processes whose command lines match. Not with C(stop), C(restart)
        or C(hold).'
    type: str
  program:
    description:
      - Hits only those processes of the units that have this name, such as a server under its manager.
        Not with C(pattern), C(stop), C(restart) or C(hold).
    type: str
  hold:
    description:
      - 'Only for C(kill) and C(terminate): keeps the service down until the end.'
    type: bool
    default: false
  interval:
    description:
      - 'Only for C(crash_loop): the time between two kills. Default: C(1s).'
    type: str
"""

EXAMPLES = r"""
- name: 'Process: kill'
  foundation.testbed.process:
    for: 30s
    action: kill
    unit: etcd.service

- name: 'Process: terminate'
  foundation.testbed.process:
    for: 30s
    action: terminate

- name: 'Process: stop'
  foundation.testbed.process:
    for: 30s
    action: stop

- name: 'Process: pause'
  foundation.testbed.process:
    for: 30s
    action: pause

# ansible n1 -i INVENTORY -m foundation.testbed.process -a 'for=30s action=kill unit=etcd.service'
# ansible n1 -i INVENTORY -m foundation.testbed.process -a 'state=absent'
"""

RETURN = r"""
run:
  description: Name of the run that the fault belongs to.
  returned: when the host takes part
  type: str
until:
  description: Time when it ends by itself, ISO 8601.
  returned: when the host takes part
  type: str
evidence:
  description: First evidence of the fault, with C(present), C(effective) and measurements.
  returned: when the fault was started
  type: dict
"""
