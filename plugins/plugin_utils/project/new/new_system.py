# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files of a small working system, from `examples/`, the gallery or a Compose file."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

from ....module_utils.mistake import Mistake
from ....module_utils.values import not_among
from ...inputs.validation import InputError
from ...system.systems import GALLERY_DIR
from ..settings import ansible_cfg
from .from_compose import ComposeRequest, from_compose
from .naming import check_name, lab_identity
from .schema_links import with_schemas

EXAMPLES_DIR = Path(__file__).resolve().parents[4] / "examples"
FILES = (
    "roles/kv/system.yml",
    "roles/kv/tasks/main.yml",
    "roles/kv/files/server.py",
    "inventories/kv/cluster.yml",
    "scenarios/kv_killed.yml",
)


def new_files(
    name: str, project: Path, template: str | None = None, compose: ComposeRequest | None = None
) -> dict[str, str]:
    """Return the text of each file to write, by path; raises InputError rather than replace one."""
    check_name(name)
    testbed_id, number = lab_identity(name, project)
    cluster = f"inventories/{name}/cluster.yml"
    own = {"testbed_id": testbed_id, "subnet": f"10.81.{number}.0/24"}
    if compose and (compose.files or compose.profiles or compose.copy_from or compose.build or compose.load):
        if template or not compose.files:
            raise InputError(
                Mistake(
                    "--compose",
                    "allowed: instead of --from; --build, --load, --profile and --copy-from need it",
                )
            )
        _refuse_existing(name, project, [cluster, f"roles/{name}/system.yml"])  # before a long build
        files, subnet = from_compose(name, project, compose, _from_example(name))
        own["subnet"] = subnet or own["subnet"]
    else:
        files = _from_gallery(template, name) if template else _from_example(name)
    files[cluster] = re.sub(
        r"(?m)^(testbed_id|subnet): \S+", lambda key: f"{key[1]}: {own[key[1]]}", files[cluster]
    )
    _refuse_existing(name, project, files)
    settings = ansible_cfg().replace("[defaults]", f"[defaults]\ninventory = inventories/{name}")
    shared = {"ansible.cfg": settings, ".gitignore": "/runs/\n__pycache__/\n"}
    return with_schemas(files, project) | {
        path: text for path, text in shared.items() if not (project / path).exists()
    }


def _refuse_existing(name: str, project: Path, files: Iterable[str]) -> None:
    for path in files:
        if (project / path).exists():
            raise InputError(Mistake("name", given=f"{name!r}, but {path} exists", allowed="a new name"))


def _from_example(name: str) -> dict[str, str]:
    texts = {path: (EXAMPLES_DIR / path).read_text(encoding="utf-8") for path in FILES}
    return {path.replace("kv", name): text.replace("kv", name) for path, text in texts.items()}


def _from_gallery(template: str, name: str) -> dict[str, str]:
    """Return a system of the gallery under another name; its packages, programs and paths keep theirs."""
    systems = [path.parent.name for path in GALLERY_DIR.glob("*/system.yml")]
    if template not in systems:
        raise InputError(not_among("--from", template, systems))
    folder = GALLERY_DIR / template
    places = {"cluster.yml": f"inventories/{name}/", "scenarios": ""}
    old_name = re.compile(
        rf"(?:(?<=system: )|(?<=applications: \[)|(?<=groups\[')){template}\b|(?<![\w/.-]){template}(?=_)"
    )
    files = {}
    for path in (path.relative_to(folder) for path in sorted(folder.rglob("*")) if path.is_file()):
        if not {"findings", "__pycache__"} & set(path.parts):
            target = places.get(path.parts[0], f"roles/{name}/") + str(
                path.with_name(old_name.sub(name, path.name))
            )
            files[target] = old_name.sub(name, (folder / path).read_text(encoding="utf-8"))
    return files
