# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the users as whom Ansible logs in, and who must therefore exist before the playbooks run. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from .hosts import Host
from .variables import UNKNOWN

_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,31}")


def login_users(hosts: Sequence[Host], default: str = "") -> list[str]:
    """Return the users other than root, and `UNKNOWN` if one cannot be named; `default` is that of `-u`."""
    users = (user for host in hosts for user in _needed_users(host, default) if user not in ("", "root"))
    return list(dict.fromkeys(user if _NAME.fullmatch(user) else UNKNOWN for user in users))


def _needed_users(host: Host, default: str) -> Iterator[str]:
    """Yield each login on a host, unless an earlier task has created its user."""
    variables = host.variables
    created: set[str] = set()
    if not host.plays:  # tasks are only delegated to it
        yield variables.text("ansible_ssh_user", "ansible_user") or default
    for play in host.plays:
        # Ansible prefers the variable to the keyword.
        in_play = {**host.from_inventory, **play.variables, **host.overriding}
        written = in_play.get("ansible_ssh_user") or in_play.get("ansible_user") or ""
        fixed = str(variables.resolve(written))
        keyword = str(variables.resolve(play.remote_user) or default)
        if (fixed or keyword) not in created:
            yield fixed or keyword
        for task in play.tasks:
            user = "" if fixed else str(variables.resolve(task.remote_user) or "")
            if user not in created:
                yield user
            if task.module == "user" and host.may_run(task):
                created.update(host.words_in(task, "name", "user").split())
