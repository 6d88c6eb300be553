# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The causes that lie in systemd, in supervisor or in a container engine, each with its usual remedy.

Each is a module with one function, `diagnose(down)`, that returns None unless the facts show its cause.
`packages` then checks the remedy against the unit's package, and `tasks` writes it as Ansible tasks.
"""

from __future__ import annotations

from . import (
    compose_policy,
    container_policy,
    dependent,
    enabling,
    restart_policy,
    run_folder,
    start_limit,
    supervised,
)

REMEDIES = (
    supervised,
    compose_policy,
    container_policy,
    enabling,
    dependent,
    run_folder,
    start_limit,
    restart_policy,
)
"""A cause comes before those that it may lead to."""
