# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Enrol a host: check whether it is suitable, and install missing packages."""

from __future__ import annotations

import os
import shlex
import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Optional

from ..agent.enrolment import NotEnrolled, enrolled_in
from ..calls.sockets import listening_ports
from ..shortfall import Shortfall
from . import files, packages
from .command import HostError, ask, do, last_words
from .record import Record

# Packages that the agent and the faults need, besides Python.
BASE_PACKAGES = ("iproute2", "iputils-ping", "kmod", "nftables", "procps", "python3-apt", "stress-ng")
# deb-systemd-invoke consults this file, so packages start no services during the installation. It is a link
# to a tmpfs: a reboot leaves a dangling link, which has no effect.
POLICY, POLICY_ANSWER = Path("/usr/sbin/policy-rc.d"), Path("/run/foundation-testbed-policy-rc.d")
APT_UNIT, APT_LOG = "foundation-testbed-apt.service", Path("/run/foundation-testbed-apt.log")
INSTALL_S = 1800.0
LISTED_FILES = 5


@dataclass(frozen=True)
class Wanted:
    """What the inventory requires of a host."""

    testbed_id: str
    packages: Sequence[str] = ()
    units: Sequence[str] = ()
    config_paths: Sequence[str] = ()
    data_paths: Sequence[str] = ()
    ports: Mapping[str, int] = field(default_factory=dict)

    @property
    def all_packages(self) -> list[str]:
        """All packages that the host needs."""
        return sorted({*BASE_PACKAGES, *self.packages})


@dataclass(frozen=True)
class Plan:
    """What enrolment would do, and the reasons to refuse it."""

    refusals: Sequence[Shortfall]
    install: Mapping[str, str] = field(default_factory=dict)
    enrolled: bool = False
    resumes: bool = False
    # False if the testbed must not change anything on this machine.
    fit: bool = True


def plan(wanted: Wanted, record: Record) -> Plan:
    """Return what enrolment would do, without changing anything."""
    refusals = [Shortfall(reason) for reason in (*not_fit(), *foreign(wanted.testbed_id, record))]
    if refusals:
        return Plan(refusals, fit=False)
    there = packages.present()
    missing = sorted(set(wanted.all_packages) - set(there.whole))
    changes, why = packages.Changes(), None
    if there.broken and record:  # left by an interrupted call: purged and installed again
        changes = packages.Changes(dict.fromkeys(missing, ""))
    elif missing:
        changes, why = packages.simulate("install", missing, "--no-remove")
    refusals = apt_refusals(changes, why, there.remains) + in_use(wanted, record.data)
    if there.broken and not record:
        problem = f"dpkg was interrupted here ({', '.join(sorted(there.broken))}); repair it first"
        refusals.append(Shortfall(problem, "dpkg --configure --pending"))
    if not record:
        refusals += map(Shortfall, ports_in_use(wanted.ports, set(listening_ports())))
    enrolled = record.data.get("state") == "enrolled" and not missing
    return Plan(refusals, dict(changes.install), enrolled, bool(record) and not enrolled)


def not_fit() -> list[str]:
    """Return why this machine cannot be a testbed host."""
    reasons = []
    release = os_release(Path("/etc/os-release").read_text(encoding="utf-8"))
    if release.get("ID") not in ("debian", "ubuntu"):
        reasons.append(f"it runs {release.get('PRETTY_NAME', 'an unknown system')}; allowed: Debian, Ubuntu")
    if not Path("/run/systemd/system").is_dir():
        reasons.append("its PID 1 is not systemd")
    if os.geteuid() != 0:
        reasons.append("the login is not root and cannot become root; allowed: root, or become (sudo)")
    return reasons


def os_release(text: str) -> dict[str, str]:
    """Return the variables of an os-release file. Pure."""
    pairs = (line.split("=", 1) for line in text.splitlines() if "=" in line and not line.startswith("#"))
    return {name.strip(): "".join(shlex.split(value)) for name, value in pairs}


def foreign(testbed_id: str, record: Record) -> list[str]:
    """Return why the host's present enrolment prevents it from joining the testbed."""
    try:
        owner = enrolled_in()
    except NotEnrolled:
        owner = record.testbed_id
    if owner not in ("", testbed_id):
        return [f"it is enrolled in the testbed {owner!r}; release it there before it joins {testbed_id!r}"]
    if owner and not record:
        return [
            f"it is enrolled, but the record of its original state, {record.path}, is missing, so it cannot "
            "be released; foundation.testbed.enrolment with state=absent removes the marker"
        ]
    if record.data.get("state") == "releasing":
        return ["its release was interrupted; complete it with `testbed down`"]
    return []


def apt_refusals(changes: packages.Changes, why: Optional[str], remains: frozenset[str]) -> list[Shortfall]:
    """Return why the missing packages cannot be installed and later removed without a trace. Pure."""
    reasons = [Shortfall(f"apt cannot install the missing packages: {why}", "apt-get update")] if why else []
    reasons += [
        Shortfall(
            f"apt would upgrade {name} from {old} to {new}, which cannot be undone; upgrade it first",
            f"apt-get install --only-upgrade {name}",
        )
        for name, (old, new) in sorted(changes.upgrade.items())
    ]
    reasons += [Shortfall(f"apt would remove {name}") for name in sorted(changes.remove)]
    reasons += [
        Shortfall(
            f"the package {name} was removed but its configuration kept, which cannot be undone",
            f"dpkg --purge {name}",
        )
        for name in sorted(remains & set(changes.install))
    ]
    return reasons


def in_use(wanted: Wanted, recorded: Mapping[str, Any]) -> list[Shortfall]:
    """Return which services and data are already in use; those in the record are the testbed's."""
    reasons = [
        Shortfall(
            f"the service {unit} is already running; stop and disable it, or leave this host out",
            f"systemctl disable --now {unit}",
        )
        for unit in wanted.units
        if unit not in recorded.get("units", ())
        and ask("systemctl", "is-active", "--", unit).stdout.strip() in ("active", "activating", "reloading")
    ]
    for path in (Path(name) for name in wanted.data_paths if name not in recorded.get("paths", ())):
        inside = [entry for entry in files.below(path) if not entry.is_dir()]
        if inside:
            names = ", ".join(map(str, inside[:LISTED_FILES]))
            reasons.append(
                Shortfall(f"{path} already contains data ({names}); move it, or leave this host out")
            )
    return reasons


def ports_in_use(ports: Mapping[str, int], taken: set[int]) -> list[str]:
    """Return which of the testbed's ports are already taken. Pure."""
    return [
        f"port {port} is in use, but {what} needs it"
        for what, port in sorted(ports.items(), key=lambda item: item[1])
        if port in taken
    ]


def enrol(wanted: Wanted, record: Record, planned: Plan) -> None:
    """Record the host's state, then install missing packages; resumes an interrupted call."""
    if not record:
        record.begin(wanted.testbed_id)
    keep(wanted, record)
    if planned.install or record.window.exists():
        install(record, planned.install)
    record.data["state"] = "enrolled"
    record.save()


def keep(wanted: Wanted, record: Record) -> None:
    """Record the units and paths that the roles will change."""
    for unit in wanted.units:
        record.data["units"].setdefault(unit, ask("systemctl", "is-enabled", "--", unit).stdout.strip())
    for path in (*wanted.config_paths, *wanted.data_paths):
        record.keep_path(Path(path))
    record.data["wanted"] = sorted({*record.data.get("wanted", ()), *wanted.all_packages})
    record.save()


def install(record: Record, names: Mapping[str, str]) -> None:
    """Install packages in a window (see record.py); none of their services is started or enabled."""
    record.open_window(names)
    hold_services()
    try:
        packages.mend(record.data["installed"])
        apt("install", sorted(names))
        if units := record.newly_enabled():
            do("systemctl", "disable", "--quiet", "--", *units)
    finally:
        let_services_go()
        record.close_window()


def hold_services() -> None:
    """Keep packages from starting services, unless the host has its own policy-rc.d."""
    if _policy_is_ours() or not os.path.lexists(POLICY):
        POLICY_ANSWER.write_text("#!/bin/sh\nexit 101\n", encoding="ascii")
        POLICY_ANSWER.chmod(0o755)
        if not _policy_is_ours():
            POLICY.symlink_to(POLICY_ANSWER)


def let_services_go() -> None:
    """Undo `hold_services`; leaves the host's own policy-rc.d alone."""
    if _policy_is_ours():
        POLICY.unlink()
    POLICY_ANSWER.unlink(missing_ok=True)


def _policy_is_ours() -> bool:
    return POLICY.is_symlink() and POLICY.readlink() == POLICY_ANSWER


def apt(verb: str, names: Sequence[str]) -> None:
    """Run apt in its own systemd unit, so that it survives a lost connection; raises HostError."""
    await_apt()
    if not names:
        return
    ask("systemctl", "reset-failed", APT_UNIT)
    APT_LOG.unlink(missing_ok=True)
    options = ["--yes", *(("--no-remove",) if verb == "install" else ("--no-auto-remove",))]
    done = ask(
        "systemd-run",
        "--quiet",
        "--wait",
        "--collect",
        f"--unit={APT_UNIT}",
        f"--property=StandardOutput=file:{APT_LOG}",
        f"--property=StandardError=file:{APT_LOG}",
        f"--property=ExecStopPost=-/bin/rm -f {POLICY_ANSWER}",
        "--setenv=DEBIAN_FRONTEND=noninteractive",
        "--setenv=LC_ALL=C",
        "--",
        *packages.APT,
        *options,
        verb,
        *names,
        timeout_s=INSTALL_S,
    )
    output = APT_LOG.read_text(encoding="utf-8", errors="replace") if APT_LOG.exists() else done.stderr
    if done.returncode != 0:
        raise HostError(f"apt-get {verb} {' '.join(names)}: {last_words(output)}")
    APT_LOG.unlink(missing_ok=True)


def refresh() -> None:
    """Update the package lists from the host's own mirrors; raises HostError."""
    do(*packages.APT, "--quiet", "update")


def await_apt() -> None:
    """Wait for an apt that an interrupted call left running; raises HostError."""
    deadline_s = time.monotonic() + INSTALL_S
    while ask("systemctl", "is-active", APT_UNIT).stdout.strip() in ("active", "activating", "deactivating"):
        if time.monotonic() > deadline_s:
            raise HostError(f"{APT_UNIT} did not finish; see {APT_LOG}")
        time.sleep(0.5)


def as_answer(planned: Plan) -> dict[str, Any]:
    """Return the plan as the module's return values."""
    return {
        "refusals": list(map(str, planned.refusals)),
        "packages": [f"{name} {version}".strip() for name, version in sorted(planned.install.items())],
        "python": sys.version.split()[0],
        "enrolled": planned.enrolled,
        "resumes": planned.resumes,
    }
