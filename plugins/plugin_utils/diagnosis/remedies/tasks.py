# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A remedy as Ansible tasks, which are idempotent and pass ansible-lint. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import yaml

from ....module_utils.services import short_name
from ....module_utils.words import counted, listed
from ..diagnosis import Remedy
from . import container_tasks, program_tasks, user_tasks
from .start_limit import BELOW_A_SECOND, WITH_A_PAUSE, WITHOUT_LIMIT

Task = dict[str, Any]
VARIABLE = "unit_to_fix"
NAMED_UNITS = 5
_IS_LOADED = f"{VARIABLE}.status.LoadState | default('') == 'loaded'"
_IS_IN_USE = (
    f"{VARIABLE}.status.ActiveState != 'inactive' "
    f"or {VARIABLE}.status.UnitFileState | default('') is match('enabled')"
)
_HAS_NO_LONGER_PAUSE = f"{VARIABLE}.status.RestartUSec is match('(1s|{BELOW_A_SECOND})$')"


def remedy_words(remedy: Remedy) -> str:
    """Return a remedy in a few words."""
    if remedy.program:
        return program_tasks.change_words(remedy.program)
    if remedy.definitions:
        return container_tasks.policy_words(remedy)
    if not remedy.settings:
        return f"Enable {short_name(remedy.unit)}"
    return f"{', '.join(remedy.settings)} in a drop-in for {short_name(remedy.unit)}"


def remedies_words(remedies: Sequence[Remedy]) -> str:
    """Return the remedies of one finding in a few words; those with the same settings come together."""
    units_by_settings: dict[str, list[str]] = {}
    others = []
    for remedy in remedies:
        if remedy.settings:
            units_by_settings.setdefault(", ".join(remedy.settings), []).append(short_name(remedy.unit))
        else:
            others.append(remedy_words(remedy))
    drop_ins = []
    for settings, units in units_by_settings.items():
        who = listed(list(dict.fromkeys(units))) if len(units) <= NAMED_UNITS else counted(len(units), "unit")
        drop_ins.append(f"{settings} in a drop-in for {who}")
    return "; ".join([*drop_ins, *others])


def warnings_of(remedy: Remedy) -> list[str]:
    """Return a sentence on each risk of a remedy that its cell cannot show."""
    warnings = []
    if remedy.overrides:
        warnings.append(
            f"The fix overrides the package's {listed(remedy.overrides)}. "
            f"Read the comments in `systemctl cat {short_name(remedy.unit)}` first."
        )
    if WITHOUT_LIMIT in remedy.settings:
        warnings.append("Without a start limit, systemd retries for ever, even with a broken configuration.")
    return warnings


def file_name(remedy: Remedy, *others: Remedy) -> str:
    """Return the name of the file with the tasks of a finding's remedies."""
    if others:
        return "restart-policies.yml"  # no other cause is shared by several units
    unit = re.sub(r"[^A-Za-z0-9]+", "-", short_name(remedy.unit))[:100].strip("-")
    return f"{unit}-{remedy.name}.yml"


def tasks_of(remedy: Remedy) -> list[Task]:
    """Return the tasks. They need no handler, as these settings take effect without a restart."""
    if remedy.program:
        return program_tasks.change_tasks(remedy.program)
    if remedy.definitions:
        return container_tasks.trial_tasks(remedy)
    if remedy.of_user:
        return user_tasks.change_tasks(remedy.of_user, remedy.name, _drop_in(remedy))
    return [*_checks(remedy), *_changes(remedy)]


def _checks(remedy: Remedy) -> list[Task]:
    """Return tasks that fail where the real host differs from the twin, as with another distribution."""
    checks = _check_unit(remedy.unit, is_to_be_enabled=not remedy.settings)
    if WITH_A_PAUSE in remedy.settings:
        unit = short_name(remedy.unit)
        advice = f"{unit} already waits longer here. Remove this task, and {WITH_A_PAUSE} from the drop-in."
        title = f"Check that {unit} waits at most a second before a restart"
        checks.append(_assertion(title, [_HAS_NO_LONGER_PAUSE], advice))
    for setting in remedy.unit_settings:
        key, _, wanted = setting.partition("=")
        if key == "Wants":
            checks += _check_unit(wanted)
    return checks


def _check_unit(name: str, is_to_be_enabled: bool = False) -> list[Task]:
    """Return tasks that fail if a unit is unknown. systemd would silently ignore a setting for it."""
    unit = short_name(name)
    conditions = [_IS_LOADED]
    problem = "is unknown"
    next_step = "Write the name that it has here into these tasks."
    if "@" in name:  # systemd loads any instance of a template, also postgresql@15-main beside version 16
        conditions.append(_IS_IN_USE)
        problem = "is neither running nor enabled"
        if is_to_be_enabled:  # the name may well be right: such a unit stays down after a reboot
            next_step = "Start it first, or write the name that it has here into these tasks."
    advice = f"{unit} {problem} on this host. {next_step}"
    return [
        {**_task(f"Read the state of {unit}", "systemd", name=name), "register": VARIABLE},
        _assertion(f"Check that this host has {unit}", conditions, advice),
    ]


def _assertion(title: str, conditions: list[str], advice: str) -> Task:
    return {"name": title, "ansible.builtin.assert": {"that": conditions, "fail_msg": advice, "quiet": True}}


def _drop_in(remedy: Remedy) -> str:
    content = ""
    for section, settings in (("Unit", remedy.unit_settings), ("Service", remedy.service_settings)):
        if settings:
            content += "".join(f"{line}\n" for line in (f"[{section}]", *settings))
    return content


def _changes(remedy: Remedy) -> list[Task]:
    unit = short_name(remedy.unit)
    if not remedy.settings:
        return [_task(f"Start {unit} at boot", "systemd", name=remedy.unit, enabled=True)]
    folder = f"/etc/systemd/system/{remedy.unit}.d"
    return [
        _task(
            f"Create the folder for the drop-ins of {unit}",
            "file",
            path=folder,
            state="directory",
            mode="0755",
        ),
        # systemd reads drop-ins in the order of their names, and the last one wins.
        _task(
            f"Add a drop-in to {unit}",
            "copy",
            dest=f"{folder}/zz-{remedy.name}.conf",
            content=_drop_in(remedy),
            mode="0644",
        ),
        _task("Let systemd read its units again", "systemd", daemon_reload=True),
    ]


def _task(title: str, module: str, **arguments: Any) -> Task:
    return {"name": title, "become": True, f"ansible.builtin.{module}": arguments}


class _Dumper(yaml.SafeDumper):
    """Writes a text of several lines as a block, and any other in double quotes if it needs some."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, indentless=False)  # ansible-lint wants lists indented

    def choose_scalar_style(self) -> str:
        if isinstance(self.event, yaml.ScalarEvent) and "\n" in self.event.value:
            return "|"
        return '"' if super().choose_scalar_style() else ""


def tasks_text(*remedies: Remedy) -> str:
    """Return the file with the tasks of a finding's remedies, and with the lines for containers.

    Each unit has a section that stands alone, as the units may belong to different roles.
    """
    sections = dict.fromkeys(_section(remedy) for remedy in remedies if not remedy.definitions)
    lines = "".join(container_tasks.definition_text(remedy) for remedy in remedies if remedy.definitions)
    if not sections:
        return lines
    # Beside tasks, the lines are comments, so that the file can still be included as it is.
    comments = "".join(f"# {line.removeprefix('# ')}\n" for line in lines.splitlines() if line != "---")
    return "---\n" + "\n".join(filter(None, [*sections, comments]))


def _section(remedy: Remedy) -> str:
    tasks = (yaml.dump([task], Dumper=_Dumper, sort_keys=False, width=1000) for task in tasks_of(remedy))
    comment = f"# Put these at the end of the role that sets up {short_name(remedy.unit)}.\n"
    if not (remedy.settings or remedy.program):
        comment += "# If another task has `enabled: false` for it, change that task instead.\n"
    comment += "".join(f"# {warning}\n" for warning in warnings_of(remedy))
    # ansible-lint wants a variable to start with the name of its role, which is not known here.
    register = f"  register: {VARIABLE}"
    text = "\n".join(tasks).replace(f"{register}\n", f"{register} # noqa: var-naming[no-role-prefix]\n")
    return f"{comment}{text}"


def playbook_of(remedies: Sequence[Remedy]) -> list[Task]:
    """Return a playbook that applies each remedy to its hosts."""
    return [
        {"name": "Try a remedy", "hosts": remedy.hosts, "gather_facts": False, "tasks": tasks_of(remedy)}
        for remedy in remedies
    ]
