# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Link the files of `testbed new` to their schemas, for editors with the YAML language server.

The schemas are copied into the project: a path into the installation would not hold in a colleague's clone.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from pathlib import Path, PurePath

SCHEMAS = Path(__file__).resolve().parents[4] / "schemas"
COPIES = ".testbed-schemas"
"""Hidden, so that Ansible reads no inventory there, and the checksum of a twin leaves it out."""
SCHEMA_OF = {
    "/inventories/*/cluster.yml": "cluster.schema.json",
    "/roles/*/system.yml": "system.schema.json",
    "/scenarios/*.yml": "scenario.schema.json",
}


def with_schemas(files: Mapping[str, str], project: Path) -> dict[str, str]:
    """Return the texts of new files with their links, and then the schemas that the project lacks."""
    linked = dict(files)
    for pattern, schema in SCHEMA_OF.items():
        copy = f"{COPIES}/{schema}"
        for path in files:
            if PurePath("/", path).match(pattern):
                link = os.path.relpath(copy, PurePath(path).parent)
                linked[path] = f"# yaml-language-server: $schema={link}\n{files[path]}"
        if not os.path.lexists(project / copy):
            linked[copy] = _on_one_line(SCHEMAS / schema)
    return linked


def _on_one_line(schema: Path) -> str:
    """Return a schema without the thousands of lines that would fill the user's next commit."""
    return json.dumps(json.loads(schema.read_bytes()), separators=(",", ":")) + "\n"
