# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kernel settings that have no effect on a twin's hosts, as the hosts report them and in words. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils.words import counted, listed
from ..inputs.printable import printable

MAX_SETTINGS = 200
MAX_NAME_LENGTH = 100


def checked_settings(reported: object) -> dict[str, list[str]]:
    """Return the settings of each host that has any. A host may report anything, so the rest is dropped."""
    by_host = reported if isinstance(reported, Mapping) else {}
    return {
        printable(host): [printable(name, MAX_NAME_LENGTH) for name in names[:MAX_SETTINGS]]
        for host, names in by_host.items()
        if isinstance(names, list) and names
    }


def describe_settings(reported: object) -> str:
    """Return a sentence that names each setting once, with its hosts; empty if there are none."""
    hosts_of: dict[str, list[str]] = {}
    for host, names in checked_settings(reported).items():
        for name in dict.fromkeys(names):
            hosts_of.setdefault(name, []).append(host)
    if not hosts_of:
        return ""
    by_hosts: dict[str, list[str]] = {}
    for name, hosts in hosts_of.items():
        by_hosts.setdefault(listed(hosts), []).append(name)
    groups = "; ".join(f"{', '.join(names)} on {hosts}" for hosts, names in by_hosts.items())
    return f"{counted(len(hosts_of), 'kernel setting')} would need `provider: vm` to take effect: {groups}."
