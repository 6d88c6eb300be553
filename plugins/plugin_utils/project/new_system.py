# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files of a small working system, from `examples/`."""

from __future__ import annotations

import re
import zlib
from pathlib import Path

from ..cluster.description import parse_system_name
from ..inputs.validation import InputError
from .settings import ansible_cfg

EXAMPLES_DIR = Path(__file__).resolve().parents[3] / "examples"
FILES = (
    "roles/kv/system.yml",
    "roles/kv/tasks/main.yml",
    "roles/kv/files/server.py",
    "inventories/kv/cluster.yml",
    "scenarios/kv_killed.yml",
)


def new_files(name: str, project: Path) -> dict[str, str]:
    """Return the text of each file to write, by path; raises InputError rather than replace one."""
    try:
        parse_system_name(name, collection="")
    except ValueError as error:
        raise InputError([f"name: {error}"]) from None
    number = zlib.crc32(f"{project}/{name}".encode()) % 256  # keeps the labs of projects apart
    own = {
        "testbed_id: kv": f"testbed_id: {name.replace('_', '')[:8]}{number}",
        "10.81.0.": f"10.81.{number}.",
        "kv": name,
    }

    def renamed(text: str) -> str:
        return re.sub("|".join(map(re.escape, own)), lambda match: own[match[0]], text)

    files = {renamed(path): renamed((EXAMPLES_DIR / path).read_text(encoding="utf-8")) for path in FILES}
    for path in files:
        if (project / path).exists():
            raise InputError([f"name: given {name!r}, but {path} exists; allowed: a new name"])
    settings = ansible_cfg().replace("[defaults]", f"[defaults]\ninventory = inventories/{name}")
    shared = {"ansible.cfg": settings, ".gitignore": "/runs/\n__pycache__/\n"}
    return files | {path: text for path, text in shared.items() if not (project / path).exists()}
