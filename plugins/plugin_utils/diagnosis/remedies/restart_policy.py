# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit's `Restart=` does not cover the way in which it has ended."""

from __future__ import annotations

from ...records.exits import Exit
from .. import places
from ..diagnosis import Diagnosis, Topic
from ..down_unit import DownUnit, end_words
from .start_limit import WITHOUT_LIMIT, pause_settings

OF_INIT_SCRIPTS = "/run/systemd/generator.late/"
"""Where systemd writes a unit for each script in /etc/init.d."""


def restarts_after(policy: str, result: str) -> bool:
    """Return whether systemd restarts a unit with this result, as in the table of systemd.service(5)."""
    return {
        "no": False,
        "on-success": result == "success",
        "on-failure": result != "success",
        "on-abnormal": result not in ("success", "exit-code"),
        "on-abort": result in ("signal", "core-dump"),
        "on-watchdog": result == "watchdog",
    }.get(policy, True)


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a unit that has ended without being asked to, and that systemd is told not to restart."""
    if down.facts.program:  # systemd has no say in its restarts
        return None
    ended = down.last_exit
    if ended is None and down.booted_s is None and down.facts.file.startswith(OF_INIT_SCRIPTS):
        return _of_init_script(down)
    if ended is None or ended.asked or not ended.result:
        return None
    is_excluded = ended.code == "exited" and str(ended.status) in down.facts.no_restart_after
    is_covered = restarts_after(down.facts.restart, ended.result)
    if is_covered and not is_excluded:
        return None
    setting = f"RestartPreventExitStatus={ended.status}" if is_covered else f"Restart={down.facts.restart}"
    why = f"systemd does not restart {down.name} after {end_words(ended)} ({setting})."
    has_exited = ended.code == "exited" or ended.result == "success"
    of_service = (
        [] if is_covered else ["Restart=always" if ended.result == "success" else "Restart=on-failure"]
    )
    if is_excluded:
        of_service.append("RestartPreventExitStatus=")
    if has_exited:  # it may do so at each start, for as long as the fault lasts
        of_service += pause_settings(down.facts)
    return Diagnosis(
        title=f"{down.name} stays down after {end_words(ended)}",
        cause=f"{down.name} not restarted",
        why=[_exit_sentence(down, ended), why] if has_exited else [why],
        log=down.first_error if has_exited else "",
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.NOT_RESTARTED,
        remedy=down.remedy("restart", of_unit=[WITHOUT_LIMIT] if has_exited else [], of_service=of_service),
        unrestarted=down.as_unrestarted,
    )


def _of_init_script(down: DownUnit) -> Diagnosis:
    why = [
        f"systemd starts {down.name} with a script in /etc/init.d, and does not notice its end.",
        "Give it a unit of its own that runs the program in the foreground, with Restart=on-failure.",
    ]
    return Diagnosis(
        title=f"{down.name} stays down after a crash",
        cause=f"{down.name} not restarted",
        why=why,
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.NOT_RESTARTED,
    )


def _exit_sentence(down: DownUnit, ended: Exit) -> str:
    scene = down.scene
    active = [fault for fault in scene.plan.faults if fault.start_s <= ended.at_s <= fault.end_s]
    crashes = [fault for fault in active if fault.kind.crashes(fault.params)]
    if ended.result == "success" and any(down.unit in scene.hit_units(fault, down.node) for fault in crashes):
        return f"systemd has taken the crash of {down.name_and_host} for a clean exit."
    when = scene.during(active[0]) if active else f"at {ended.at_s:.1f} s"
    if down.booted_s is not None:
        when = f"after the boot, {when}" if len(active) > 1 else "after the boot"
    return f"{down.name_and_host} ended {when}."
