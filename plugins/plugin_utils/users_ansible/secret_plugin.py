# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An inventory plugin for the user's own Ansible in a twin. It parses nothing, but installs `secret_hooks`.

Every program of Ansible loads its inventory plugins before it reads a playbook or resolves a template. This
file is copied into a folder of plugins, and the hooks into a package beside that folder.
"""

from __future__ import annotations

import importlib
import sys
from pathlib import Path

from ansible.plugins.inventory import BaseInventoryPlugin

NAME = "testbed_secrets"
FOLDER = "secrets"
"""Beside the folder of plugins. It has the `PACKAGE`, and the files of the hooks."""
PACKAGE = "testbed_secret_lookups"


class InventoryModule(BaseInventoryPlugin):  # type: ignore[misc]
    """Must be the first enabled plugin, so that Ansible offers it a source."""

    NAME = NAME

    def verify_file(self, path: str) -> bool:
        """Install the hooks. After any other error than an exit, Ansible would go on, and ask the stores."""
        folder = Path(__file__).parent.with_name(FOLDER)
        if str(folder) not in sys.path:
            sys.path.append(str(folder))
        try:
            importlib.import_module(f"{PACKAGE}.secret_hooks").install(folder)
        except Exception as error:
            if (folder / "given.json").exists():
                raise SystemExit(
                    f"twin.stand_ins.secrets does not work with this Ansible: {error!r}"
                ) from None
        return False
