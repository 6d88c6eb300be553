# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A program under supervisor stays down for a setting of its own, or because nothing starts supervisor."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

from pydantic import ValidationError

from ....module_utils.services import short_name
from ....module_utils.words import counted
from ...records.host_facts import ProgramFacts
from .. import places
from ..diagnosis import Diagnosis, ProgramChange, Remedy, Topic
from ..down_unit import DownUnit, end_words
from . import enabling, run_folder

ENOUGH_RETRIES = 100
"""supervisor waits a second longer before each retry, so these last for more than an hour."""


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a program that supervisor has not started, has not restarted, or has given up on."""
    program = down.facts.program
    if program is None:
        return None
    for explain in (_of_daemon, _of_autostart, _of_folder, _of_retries, _of_autorestart):
        if diagnosis := explain(down, program):
            return diagnosis
    return None


def _of_daemon(down: DownUnit, program: ProgramFacts) -> Diagnosis | None:
    starter = program.starter
    if down.booted_s is None or starter.started_us != "0":
        return None
    return enabling.diagnose(DownUnit(down.scene, down.node, starter.real_name, down.until_s))


def _of_autostart(down: DownUnit, program: ProgramFacts) -> Diagnosis | None:
    has_ended_by_itself = down.last_exit is not None and not down.last_exit.asked
    if down.facts.file_state != "disabled" or has_ended_by_itself:
        return None
    return Diagnosis(
        title=f"{down.name} does not start with supervisor",
        cause=f"{down.name} not enabled",
        why=[f"supervisor did not start {down.name_and_host} when it started itself (autostart=false)."],
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.NOT_ENABLED,
        remedy=_remedy(down, program, "autostart", setting="autostart=true"),
    )


def _of_folder(down: DownUnit, program: ProgramFacts) -> Diagnosis | None:
    name = run_folder.missing_folder(down)
    diagnosis = run_folder.diagnose(down)
    if diagnosis is None:
        return None
    remedy = _remedy(down, program, "run-folder", folder=f"/run/{name}")
    return diagnosis.model_copy(update={"remedy": remedy})


def _of_retries(down: DownUnit, program: ProgramFacts) -> Diagnosis | None:
    if program.state != "FATAL":
        return None
    tries = counted(program.start_retries + 1, "start")
    # A failed start after a boot may have any cause, but more retries would cover a service that is late.
    setting = f"startretries={ENOUGH_RETRIES}"
    are_too_few = program.start_retries < ENOUGH_RETRIES
    return Diagnosis(
        title=f"supervisor gives up on {down.name}",
        cause=f"{down.name} start limit",
        why=[
            f"{down.name_and_host} exited at once after {tries} in a row, "
            f"and supervisor gave up (startretries={program.start_retries})."
        ],
        log=down.first_error or down.last_words,
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.START_RETRIES,
        remedy=_remedy(down, program, "startretries", setting=setting) if are_too_few else None,
    )


def _of_autorestart(down: DownUnit, program: ProgramFacts) -> Diagnosis | None:
    ended = down.last_exit
    if ended is None or ended.asked:
        return None
    # A heal may have started it since, so its state does not always tell.
    is_expected = program.state == "EXITED" or ended.result == "success"
    if program.autorestart == "true" or (program.autorestart == "unexpected" and not is_expected):
        return None
    how = "a crash" if ended.result == "signal" else end_words(ended)
    return Diagnosis(
        title=f"{down.name} stays down after {how}",
        cause=f"{down.name} not restarted",
        why=[f"supervisor does not restart {down.name} after {how} (autorestart={program.autorestart})."],
        log="" if ended.result == "signal" else down.first_error or down.last_words,
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.NOT_RESTARTED,
        remedy=_remedy(down, program, "autorestart", setting="autorestart=true"),
        unrestarted=down.as_unrestarted,
    )


def _remedy(
    down: DownUnit, program: ProgramFacts, name: str, setting: str = "", folder: str = ""
) -> Remedy | None:
    """Return a change for all hosts that have the program; None if no file could carry it safely."""
    group = down.scene.group(down.node, down.unit)
    file = further_file(program, name) if setting else ""
    if group is None or (setting and not file):
        return None
    try:
        change = ProgramChange(
            section=program.section,
            group=program.group,
            client=program.client,
            main_file=program.main_file,
            file=file,
            setting=setting,
            folder=folder,
            user=program.user or "root",
        )
        return Remedy(name=name, unit=down.unit, hosts=list(group.nodes), program=change)
    except ValidationError:
        return None


def further_file(program: ProgramFacts, name: str) -> str:
    """Return a path that supervisord reads after the others; empty if its `[include]` matches none."""
    stem = re.sub(r"[^A-Za-z0-9]+", "-", short_name(program.section.partition(":")[2]))
    for pattern in map(PurePosixPath, reversed(program.includes)):
        path = pattern.parent / f"zz-{stem}-{name}{pattern.suffix}"
        if fnmatchcase(path.name, pattern.name) and "*" not in str(path):
            return str(path)
    return ""
