# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""List the timers of systemd, and start the service of one. That keeps its user, sandbox and conditions."""

from __future__ import annotations

import contextlib
import json
import pwd
import re
import time
from collections.abc import Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any, Optional

from ..linux.service_units import systemctl
from ..linux.tools import missing_packages
from . import supervising, watching
from .job import RUNNING, Job, JobState, mentions_acme, scripts_in
from .open_logs import ROTATIONS
from .schedules import EVERY_MINUTE

HOUSEKEEPING = ("foundation-testbed-*", "systemd-tmpfiles-clean.timer", "anacron.timer", "*@.timer")
LINGERING = Path("/var/lib/systemd/linger")
ROTATION = "logrotate.service"
FORCING = Path(f"/run/systemd/system/{ROTATION}.d/foundation-testbed.conf")
OF_A_TIMER = (
    "Id,LoadState,ActiveState,SubState,FragmentPath,Unit,TimersCalendar,TimersMonotonic,RandomizedDelayUSec,"
    "WantedBy,RequiredBy,ConditionResult,ConditionTimestampMonotonic"
)
OF_A_SERVICE = (
    "LoadState,ActiveState,SubState,FragmentPath,DropInPaths,ExecStart,ExecStartPre,ExecStartPost,Job,Result,"
    "RemainAfterExit,ConditionResult,ConditionTimestampMonotonic,ExecMainStatus,InactiveExitTimestampMonotonic,"
    "Requires,Requisite,BindsTo"
)
STARTED = "InactiveExitTimestampMonotonic"
AT_REST = ("inactive", "failed")
Properties = Mapping[str, str]


def timer_jobs() -> Iterator[Job]:
    """Yield the timers of the system, and those of the users whose units run without a login."""
    for user in ("", *sorted(path.name for path in LINGERING.glob("*"))):
        try:
            names = _timer_names(user)
        except ValueError:
            yield Job(f"the timers of {user}", {"obstacle": "systemd does not list them"}, [])
            continue
        for name in names:
            timer = _show(name, OF_A_TIMER, user)
            is_repeated = timer.get("TimersCalendar") or "OnUnit" in timer.get("TimersMonotonic", "")
            if timer.get("LoadState") != "masked" and (is_repeated or timer.get("LoadState") != "loaded"):
                yield _job_of(name, timer, user)


def missing_rotation() -> Iterator[Job]:
    """Yield a job that cannot be judged if the host has rules for logrotate, but not the program.

    A server usually comes with it, so the host's image may be the only one to lack it.
    """
    if any(ROTATIONS.glob("*")) and missing_packages({"logrotate": "logrotate"}):
        obstacle = f"the host has rules in {ROTATIONS}, but no logrotate; add that to its image"
        yield Job("logrotate", {"obstacle": obstacle}, [])


def _manager(user: str) -> Sequence[str]:
    return ["--user", f"--machine={user}@"] if user else []


def _timer_names(user: str) -> list[str]:
    """Return the timers that are loaded or have a file; raises ValueError."""
    options = [*_manager(user), "--type=timer", "--all", "--output=json", "--no-pager"]
    names = [unit["unit_file"] for unit in json.loads(systemctl("list-unit-files", *options).stdout)]
    loaded = json.loads(systemctl("list-units", *options).stdout)
    names += [unit["unit"] for unit in loaded if unit["load"] != "not-found"]
    return sorted({name for name in names if not any(fnmatchcase(name, own) for own in HOUSEKEEPING)})


def _show(unit: str, names: str, user: str) -> Properties:
    """Return some properties of a unit; the values of one that occurs several times are joined."""
    properties: dict[str, str] = {}
    for line in systemctl(*_manager(user), "show", f"--property={names}", "--", unit).stdout.splitlines():
        name, _sign, value = line.partition("=")
        properties[name] = f"{properties.get(name, '')} {value}".strip()
    return properties


def _job_of(name: str, timer: Properties, user: str) -> Job:
    unit = timer.get("Unit") or name.replace(".timer", ".service")
    service = _show(unit, OF_A_SERVICE, user)
    commands = " ".join(service.get(key, "") for key in ("ExecStartPre", "ExecStart", "ExecStartPost"))
    scripts = scripts_in(commands)
    files = [timer.get("FragmentPath"), service.get("FragmentPath"), *service.get("DropInPaths", "").split()]
    calendar = re.findall(r"OnCalendar=([^;]*);", timer.get("TimersCalendar", ""))
    is_random = timer.get("RandomizedDelayUSec") != "0" or "sleep" in " ".join([commands, *scripts.values()])
    handle = {"service": unit, "user": user, "was_running": service.get("SubState") == "running"}
    if _has_unmet_condition(timer):
        handle["obstacle"] = "a condition of its timer does not hold in a twin"
    elif not unit.endswith(".service") and timer.get("ActiveState") == "active":
        handle["obstacle"] = f"it starts {unit}, which is no service"
    return Job(
        name=f"{name} of {user}" if user else name,
        handle=handle,
        files=[*filter(None, files), *scripts],
        title=name,
        schedule="" if is_random else " ".join(calendar),
        blocker="" if "obstacle" in handle else blocker_of(timer, service),
        flaw=_flaw_of(calendar),
        is_own=timer.get("FragmentPath", "").startswith(("/etc/", "/home/", "/root/")),
        mentions_acme=mentions_acme([name, commands, *scripts.values()]),
    )


def _has_unmet_condition(unit: Properties) -> bool:
    """The result is also `no` as long as systemd has never tested the conditions."""
    return unit.get("ConditionResult") == "no" and unit.get("ConditionTimestampMonotonic") != "0"


def _flaw_of(calendar: Sequence[str]) -> str:
    has_single_hour = len(calendar) == 1 and re.search(r" \d\d:\*:", calendar[0])
    return f"{EVERY_MINUTE}, as {calendar[0].strip()} names no minute" if has_single_hour else ""


def blocker_of(timer: Properties, service: Properties) -> str:
    """Return why a timer does not start its service again and again; empty if it does. Pure."""
    if timer.get("LoadState") != "loaded":
        return "systemd cannot load its timer"
    if not (timer.get("WantedBy") or timer.get("RequiredBy")):
        is_started = timer.get("ActiveState") == "active"
        return (
            "its timer is started, but not enabled for a boot" if is_started else "its timer is not enabled"
        )
    if service.get("LoadState") != "loaded":
        return f"systemd cannot load {timer.get('Unit')}"
    if timer.get("ActiveState") != "active":
        return "its timer is not active"
    if service.get("RemainAfterExit") == "yes":
        return "its service has RemainAfterExit=yes, so it runs only once after a boot"
    return "its timer has no next time" if timer.get("SubState") == "elapsed" else ""


def start_job(handle: dict[str, Any], limit_s: float) -> dict[str, Any]:
    """Start a timer's service, and return its handle from now on; raises RuntimeError or OSError."""
    if handle["service"] == ROTATION and not handle["user"]:
        _force_rotation()
    before = _show(handle["service"], OF_A_SERVICE, handle["user"])
    earlier_start = before.get(STARTED) if before.get("ActiveState") in AT_REST else None
    watching.start(_manager_pid(handle["user"]), handle["service"], limit_s)
    began_s = time.time()
    done = systemctl(*_manager(handle["user"]), "start", "--no-block", "--", handle["service"])
    if done.returncode:
        raise RuntimeError(done.stderr.strip())
    return {**handle, "began_s": began_s, "earlier_start": earlier_start}


def _manager_pid(user: str) -> int:
    if not user:
        return watching.SYSTEMD
    return int(_show(f"user@{pwd.getpwnam(user).pw_uid}.service", "MainPID", "")["MainPID"])


def _force_rotation() -> None:
    command = re.search(r"argv\[\]=(\S*logrotate) ([^;]*);", _show(ROTATION, "ExecStart", "")["ExecStart"])
    if command and not FORCING.exists():
        FORCING.parent.mkdir(exist_ok=True)
        FORCING.write_text(f"[Service]\nExecStart=\nExecStart={command[1]} --force {command[2]}\n", "utf-8")
        systemctl("daemon-reload")


def job_state(handle: dict[str, Any]) -> JobState:
    """Return whether a timer's service has ended, with its status and its output."""
    service = _show(handle["service"], OF_A_SERVICE, handle["user"])
    has_failed = service.get("Result") != "success"
    is_at_rest = service.get("ActiveState") in AT_REST or service.get("SubState") == "exited"
    if service.get("Job") or not (is_at_rest or has_failed):
        return RUNNING
    is_skipped = _has_unmet_condition(service) or service.get("Result") == "exec-condition"
    if is_skipped or service.get(STARTED) == handle["earlier_start"]:
        failure = None if is_skipped else _failed_requirement(service, handle)
        obstacle = "a condition of its service is not met, or a mount or a device is missing"
        return failure or JobState(obstacle=obstacle, is_skipped=is_skipped)
    unit = (
        f"_SYSTEMD_USER_UNIT={handle['service']}" if handle["user"] else f"_SYSTEMD_UNIT={handle['service']}"
    )
    since = f"--since=@{handle['began_s']:.3f}"
    output = supervising.journal_of(since, unit)
    if has_failed and not output.strip():  # the journal may not learn the unit of a short process
        output = supervising.journal_of(since, f"--unit={handle['service']}")
    status = max(int(service.get("ExecMainStatus") or 0), 1) if has_failed else 0
    return watching.completed(JobState(status=status, output=output), ignores_status=False)


def _failed_requirement(service: Properties, handle: dict[str, Any]) -> Optional[JobState]:
    """Return the state of a job that systemd has not started, as a service that it requires has failed."""
    required = " ".join(service.get(key, "") for key in ("Requires", "Requisite", "BindsTo")).split()
    for unit in (name for name in required if name.endswith(".service")):
        if _show(unit, "ActiveState", handle["user"]).get("ActiveState") == "failed":
            field = "_SYSTEMD_USER_UNIT" if handle["user"] else "_SYSTEMD_UNIT"
            log = supervising.journal_of(f"--since=@{handle['began_s']:.3f}", f"{field}={unit}")
            return JobState(status=1, output=f"It requires {unit}, which has failed.\n{log}")
    return None


def stop_job(handle: dict[str, Any], has_ended: bool) -> None:
    """Stop a service that the testbed has started, and take back the force of a rotation."""
    if not (has_ended or handle["was_running"]):
        systemctl(*_manager(handle["user"]), "stop", "--no-block", "--", handle["service"])
    if FORCING.exists():
        FORCING.unlink()
        with contextlib.suppress(OSError):
            FORCING.parent.rmdir()
        systemctl("daemon-reload")
