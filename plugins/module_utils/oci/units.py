# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The systemd units of a node's container. They contain no free text of the user or of the image. Pure."""

from __future__ import annotations

from ..paths import AGENT
from . import groups
from .installed import CRUN, FINISHED, GIVEN_UP, HOOKS, LAYER, PID, ROOT, RUNTIME, UNIT, Spec

ROOT_UNIT = "foundation-testbed-container-root.service"
HEALTH_UNIT = "foundation-testbed-container-health.service"
COMMAND = f"/usr/bin/python3 {AGENT} container"
# Less than a step of a reset may take.
LONGEST_WAIT_S = 280

# Faults that damaged the container's files are reverted early in the boot.
_ROOT = f"""[Unit]
Description=File system of the container
DefaultDependencies=no
After=local-fs.target
Before=foundation-testbed-recover.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart={COMMAND}-boot
ExecStop=-/bin/umount --lazy {ROOT}

[Install]
WantedBy=basic.target
"""
_HEALTH = f"""[Unit]
Description=Health check of the container

[Service]
ExecStart={COMMAND} watch
Restart=on-failure

[Install]
WantedBy=multi-user.target
"""


def exec_command(name: str) -> list[str]:
    """Return what runs one of a spec's `commands` in the container."""
    return [*CRUN, "exec", f"--process={LAYER}/{name}.json", "main"]


def hook_names(spec: Spec) -> list[str]:
    """Return those of a spec's `commands` that come from `post_start`, in order."""
    return sorted(name for name in spec["commands"] if name != "health")


def units(spec: Spec) -> dict[str, str]:
    """Return the text of each unit by its name."""
    return {ROOT_UNIT: _ROOT, HEALTH_UNIT: _HEALTH, UNIT: _container(spec)}


def _container(spec: Spec) -> str:
    run = f"{' '.join(CRUN)} run --no-new-keyring --bundle={LAYER} --pid-file={PID}"
    # A program cannot open /dev/stdout if that is the journal's socket, so the output goes through a pipe.
    relay = "(trap '' TERM; exec cat)"
    prepare = "".join(f"test ! -e {each} || echo 0 >{each} || exit; " for each in groups.entries(spec))
    if spec.get("stdin_open"):
        prepare += f"rm -f {RUNTIME}/stdin; mkfifo {RUNTIME}/stdin; exec 0<>{RUNTIME}/stdin; "
    hooks = [
        f'ExecStartPost=-/bin/sh -c "test -e {HOOKS} || exec {COMMAND} hooks"',
        "TimeoutStartSec=infinity",
    ]
    job = [
        "Type=oneshot",
        f"TimeoutStartSec={LONGEST_WAIT_S}",
        f'ExecStart=/bin/bash -o pipefail -c "{prepare}{run} main 2>&1 | {relay}"',
        f"ExecStartPost=/bin/dd if=/dev/null of={FINISHED} conv=fsync status=none",
    ]
    server = [
        "Type=forking",
        f"PIDFile={PID}",
        f'ExecStart=/bin/bash -c "{prepare}exec {run} --detach main > >{relay} 2>&1"',
        *(hooks if hook_names(spec) else ()),
        # Only the first process gets the stop signal, and systemd waits for the relay's last lines.
        f'ExecStop=-/bin/sh -c "test -z $$MAINPID || kill -{spec["stop_signal"]} $$MAINPID"',
        "KillSignal=SIGCONT",
    ]
    own = "\n".join([*(job if spec["is_job"] else server), *_on_failure(spec), *groups.unit_settings(spec)])
    return f"""[Unit]
Description=Container of {spec["system"]}
After=network-online.target {ROOT_UNIT}
ConditionPathExists=!{FINISHED}
StartLimitIntervalSec=0

[Service]
{own}
OOMPolicy=continue
TimeoutStopSec={spec["stop_s"]:.3f}
Restart={spec["restart"]}
RestartSec=0.5
RuntimeDirectory={RUNTIME.name}
SyslogIdentifier={spec["node"]}
LimitNOFILE=524288
"""


def _on_failure(spec: Spec) -> list[str]:
    """Return the settings with which the policy `on-failure` gives up, as Docker's does.

    Both count the restarts since the last start by hand or at boot. systemd's own limit would count these
    starts too, and refuse them. A stop that is pending keeps it from restarting the unit.
    """
    if spec["restart"] != "on-failure":
        return []
    starting = f"rm -f {GIVEN_UP}"
    ending = f"test x$$EXIT_STATUS = x0 && touch {GIVEN_UP}"
    if most := spec.get("most_restarts"):
        is_last_try = f"test $$(systemctl show --value --property=NRestarts {UNIT}) -ge {most}"
        starting += f"; {is_last_try} && touch {GIVEN_UP}"
        ending += f"; {is_last_try} && systemctl stop --no-block {UNIT}"
    return [
        f'ExecStartPre=-/bin/sh -c "{starting}; sync {LAYER}"',
        f'ExecStopPost=-/bin/sh -c "{ending}; true"',
    ]
