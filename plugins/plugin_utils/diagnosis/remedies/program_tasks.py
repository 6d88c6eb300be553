# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A change to a program under supervisor, in words and as tasks. Pure."""

from __future__ import annotations

from typing import Any

from ..diagnosis import ProgramChange


def change_words(change: ProgramChange) -> str:
    """Return a change in a few words."""
    if change.folder:
        return f"{change.folder} in /etc/tmpfiles.d"
    return f"{change.setting} in [{change.section}]"


def change_tasks(change: ProgramChange) -> list[dict[str, Any]]:
    """Return the tasks. supervisor restarts a program whose settings have changed."""
    if change.folder:
        path = f"/etc/tmpfiles.d/{change.folder.rpartition('/')[2]}.conf"
        line = f"d {change.folder} 0755 {change.user} - -"
        arguments = {"path": path, "line": line, "create": True, "mode": "0644"}
        title = f"Create {change.folder} at each boot"
        return [{"name": title, "become": True, "ansible.builtin.lineinfile": arguments}]
    content = f"[{change.section}]\n{change.setting}\n"
    return [
        {
            "name": f"Amend the settings of {change.group}",
            "become": True,
            "ansible.builtin.copy": {"dest": change.file, "content": content, "mode": "0644"},
        },
        {
            "name": "Let supervisor read its files again",
            "become": True,
            "ansible.builtin.command": {
                "argv": [change.client, "-c", change.main_file, "update", change.group]
            },
            "register": "unit_to_fix",
            "changed_when": "unit_to_fix.stdout | length > 0",
        },
    ]
