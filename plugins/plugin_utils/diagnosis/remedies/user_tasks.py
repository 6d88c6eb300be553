# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A change to a lingering user's service, as tasks. Pure.

They run as root and call `runuser`, as `become_user` needs the package acl on the host.
"""

from __future__ import annotations

from typing import Any

from ..diagnosis import UsersUnit


def change_tasks(own: UsersUnit, name: str, drop_in: str) -> list[dict[str, Any]]:
    """Return the tasks that add a drop-in with a remedy's `name`; without its text, they enable the unit."""
    account = {"database": "passwd", "key": own.user}
    find_user = _task(f"Find the user {own.user}", "getent", account)
    check = _systemctl(own, f"Check that {own.user} has {own.unit}", "cat", own.unit)
    if not drop_in:
        enable = _systemctl(own, f"Start {own.unit} at boot", "enable", own.unit)
        is_new = {"register": "unit_to_fix", "changed_when": "'symlink' in unit_to_fix.stderr"}
        return [find_user, check, enable | is_new]
    folder = f"~{own.user}/.config/systemd/user/{own.unit}.d"
    place = {"path": folder, "state": "directory", "owner": own.user, "mode": "0755"}
    file = {"dest": f"{folder}/zz-{name}.conf", "content": drop_in, "owner": own.user, "mode": "0644"}
    return [
        find_user,
        check,
        _task(f"Create the folder for the drop-ins of {own.unit}", "file", place),
        _task(f"Add a drop-in to {own.unit}", "copy", file),
        _systemctl(own, "Let the user's systemd read its units again", "daemon-reload"),
    ]


def _systemctl(own: UsersUnit, title: str, *arguments: str) -> dict[str, Any]:
    runtime = f"XDG_RUNTIME_DIR=/run/user/{{{{ ansible_facts.getent_passwd['{own.user}'][1] }}}}"
    words = ["runuser", "-u", own.user, "--", "env", runtime, "systemctl", "--user", "--", *arguments]
    return _task(title, "command", {"argv": words}) | {"changed_when": False}


def _task(title: str, module: str, arguments: dict[str, Any]) -> dict[str, Any]:
    return {"name": title, "become": True, f"ansible.builtin.{module}": arguments}
