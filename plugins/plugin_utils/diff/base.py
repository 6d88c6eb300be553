# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deploy the base once, and keep its disks with all that is known about it.

A change on fresh hosts is kept in the same way. Once it is merged, it is the base, and needs no deployment.
"""

from __future__ import annotations

import time
from pathlib import Path

from pydantic import ValidationError

from ...module_utils.containers.kept_state import remove_kept_state
from ...module_utils.containers.twin_state import TwinState
from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.files import write_text
from ..twin.handover import Played
from .deploying import failed_playbooks
from .git import NoBase
from .records import Booted, Checked, KeptBase, Request, WrittenTree
from .revisions import Revisions
from .side import Side

FILE = "base.json"


def kept_base(lab: LabPaths, key: str) -> KeptBase | None:
    """Return the base that a lab has kept, if it was made from the same things, and can still boot."""
    state = TwinState(lab.kept)
    try:
        base = KeptBase.model_validate_json((lab.kept / FILE).read_bytes())
        images = [image for name in state.names() for image in state.images(name)]
    except FileNotFoundError, ValidationError, LabError:
        return None
    can_boot = state.has(state.names()) and all(Path(image).is_dir() for image in images)
    return base if base.tree.key == key and can_boot else None


def take_over(fresh: LabPaths, old: LabPaths) -> None:
    """Let the change that the `fresh` lab has kept replace the base of the `old` one."""
    remove_kept_state(old)
    fresh.kept.rename(old.kept)


def keep(base: KeptBase, lab: LabPaths) -> None:
    """Write what is known about a base beside its disks."""
    write_text(lab.kept / FILE, base.model_dump_json(), durable=True)


def deploy_base(side: Side, revisions: Revisions) -> KeptBase:
    """Deploy the base on fresh hosts, boot them, and keep them. The lab stays up. Raises NoBase."""
    remove_kept_state(side.lab)
    tree = revisions.write_base(side, side.tree)
    fills = revisions.has_open_lines
    with side.playing("diff_fresh", request=Request(), testbed_fills=fills, testbed_keep=True) as step:
        played = step.await_record(Played)
        checked = step.await_record(Checked)
        booted = step.await_record(Booted)
        status = step.await_end()
    if played and played.status:
        failure = failed_playbooks(played, {})
        raise NoBase(
            f"The base does not deploy. {' '.join([f'{failure.title}:', *failure.where, failure.log])}"
        )
    if checked and checked.sight.load_problem:
        raise NoBase(f"The base does not serve: {checked.sight.load_problem}")
    if status or not (checked and booted):
        raise NoBase(f"The base does not deploy. {step.last_words}")
    if booted.boot is None:  # whatever a later change lost at a boot would then pass
        raise NoBase(f"The boot of the base was not seen. {booted.problem}")
    return keep_as_base(side, revisions, tree, checked, booted)


def keep_as_base(
    side: Side, revisions: Revisions, tree: WrittenTree, checked: Checked, booted: Booted
) -> KeptBase:
    """Make a base of the disks that a side's lab has just kept."""
    base = KeptBase(
        tree=tree,
        deployed_wall_s=time.time(),
        checked=_as_base(checked),
        booted=_as_base(booted),
        system_text=revisions.read_system_text(side),
    )
    keep(base, side.lab)
    return base


def _as_base[Record: (Checked, Booted)](record: Record) -> Record:
    return record.model_copy(update={"sight": record.sight_as_base or record.sight, "sight_as_base": None})
