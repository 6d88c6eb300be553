# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What makes a node of a twin an ordinary server.

Any server gets a few commands at its first boot. A container also gets stand-ins for the kernel that it does
not have: its own figures in /proc, and a /sys and a `sysctl` that leave the machine alone.
They are copies of modules in `linux/`, as they must work at boot, before the node has an agent.
"""

from __future__ import annotations

import contextlib
import json
import pkgutil
from collections.abc import Sequence
from pathlib import Path
from types import ModuleType
from typing import cast

from ..linux import kernel_settings, own_limits, own_proc, runtime_guard, stand_ins, sysctl_stand_in
from ..linux.kernel_settings import MACHINE_KEYS, STAND_INS
from .image import MASKED_TIMERS, RESOLVER_UNIT

LOGIN_GROUPS = "adm audio cdrom dialout dip floppy plugdev sudo video wheel"
"""Those of the login user in the cloud images of Debian and Rocky Linux. No host has them all."""
# The units that Debian enables, by their targets. An image's layer disables all that it installs.
USUAL_UNITS = {"cron.service": "multi-user.target", "logrotate.timer": "timers.target"}
NSPAWN_OPTIONS = ("--bind-ro=/sys/module",)
"""Roles look there for what the kernel has, such as IPVS."""
PROGRAM = f"/{STAND_INS}/stand-ins"
SKIP_PROFILES = f"/{STAND_INS}/skip-profiles"
"""The program that makes AppArmor's parser, once that is installed, check a profile without loading it."""
UNITS = "etc/systemd/system"
GUARDS = f"{STAND_INS}/runtimes"
RUNTIMES = ("runc", "crun")
USUAL_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
SANDBOXED_UNITS = ("systemd-logind.service", "systemd-networkd.service")
_SANDBOX_SWITCHES = (
    "LockPersonality", "MemoryDenyWriteExecute", "PrivateTmp", "ProtectClock", "ProtectControlGroups",
    "ProtectHome", "ProtectHostname", "ProtectKernelLogs", "ProtectKernelModules", "ProtectSystem",
    "RestrictNamespaces", "RestrictRealtime", "RestrictSUIDSGID",
)  # fmt: skip
_SANDBOX_LISTS = ("ReadWritePaths", "RestrictAddressFamilies", "SystemCallArchitectures", "SystemCallFilter")
NO_SANDBOX = "".join(
    [
        "[Service]\nProtectProc=default\n",
        *(f"{name}=no\n" for name in _SANDBOX_SWITCHES),
        *(f"{name}=\n" for name in _SANDBOX_LISTS),
    ]
)
"""Building the sandboxes of these two daemons took 4 % of a grid's CPU time. The container stays."""


def first_boot_commands(users: Sequence[str]) -> list[str]:
    """Return the shell commands that finish a server, once its login users exist."""
    commands = [f"groups=$(getent group {LOGIN_GROUPS} | cut -d: -f1 | paste -sd,)"]
    commands += [f'usermod --append --groups "$groups" {user}' for user in users]
    if users:  # as with sudo, they need no password, for root has none
        rule = f"auth sufficient pam_succeed_if.so quiet use_uid user in {':'.join(users)}"
        commands.append(f"[ ! -e /etc/pam.d/su ] || sed -i '1i {rule}' /etc/pam.d/su")
    commands += ["mkdir -p /etc/default", "echo LANG=C.UTF-8 > /etc/default/locale"]
    # A playbook could not enable a masked unit.
    commands += [f"rm -f /{UNITS}/{timer} /{UNITS}/timers.target.wants/{timer}" for timer in MASKED_TIMERS]
    commands += [f"rm -f /{UNITS}/{RESOLVER_UNIT}", "systemctl daemon-reload"]
    for unit, target in USUAL_UNITS.items():  # each `systemctl enable` would reload systemd again
        commands += [
            f"if [ -e /lib/systemd/system/{unit} ]; then",
            f"  mkdir -p /{UNITS}/{target}.wants",
            f"  ln -sf /lib/systemd/system/{unit} /{UNITS}/{target}.wants/",
            f"  systemctl start --no-block {unit} || true",  # an image may have masked it
            "fi",
        ]
    return commands


def stand_in_files(network_keys: dict[str, str]) -> dict[str, tuple[str, int]]:
    """Return the text and mode of a container's stand-ins, by path below its root."""
    texts = {MACHINE_KEYS: json.dumps(network_keys, sort_keys=True), **_units()}
    texts["etc/dpkg/dpkg.cfg.d/foundation-testbed"] = f"post-invoke={SKIP_PROFILES}\n"
    texts.update(map(_module_file, (kernel_settings, own_limits, own_proc, stand_ins, sysctl_stand_in)))
    programs = {
        PROGRAM[1:]: _launcher("stand_ins"),
        f"{STAND_INS}/sysctl": _launcher("sysctl_stand_in"),
        f"{STAND_INS}/divert-sysctl": (
            "#!/bin/sh -e\n"
            f"[ ! -e {sysctl_stand_in.REAL_SYSCTL} ] || exit 0\n"
            "if path=$(dpkg-query --listfiles procps 2> /dev/null | grep 'bin/sysctl$'); then\n"
            f"  dpkg-divert --local --rename --divert {sysctl_stand_in.REAL_SYSCTL} $path\n"
            "else\n"
            "  path=$(command -v sysctl) || exit 0\n"
            f"  mv $path {sysctl_stand_in.REAL_SYSCTL}\n"
            "fi\n"
            f"ln -s /{STAND_INS}/sysctl $path\n"
        ),
        SKIP_PROFILES[1:]: (
            "#!/bin/sh\n"
            "file=/etc/apparmor/parser.conf\n"
            "[ ! -e $file ] || grep -qx skip-kernel-load $file || echo skip-kernel-load >> $file || true\n"
        ),
    }
    return {
        **{path: (text, 0o644) for path, text in texts.items()},
        **{path: (text, 0o755) for path, text in programs.items()},
    }


def guard_files() -> dict[str, tuple[str, int]]:
    """Return the files that lead Docker and Podman to `runtime_guard`, once they are installed."""
    path = f"[Service]\nEnvironment=PATH=/{GUARDS}:{USUAL_PATH}\n"
    runtimes = "".join(f'{name} = ["/{GUARDS}/{name}"]\n' for name in RUNTIMES)
    texts = {
        **dict([_module_file(runtime_guard)]),
        **{f"{UNITS}/{name}.service.d/foundation-testbed.conf": path for name in ("containerd", "docker")},
        "etc/containers/containers.conf.d/zz-foundation-testbed.conf": f"[engine.runtimes]\n{runtimes}",
    }
    programs = {f"{GUARDS}/{name}": _guard(name) for name in RUNTIMES}
    programs[f"{STAND_INS}/runtime-guard"] = _launcher("runtime_guard")
    return {
        **{path: (text, 0o644) for path, text in texts.items()},
        **{path: (text, 0o755) for path, text in programs.items()},
    }


def _guard(runtime: str) -> str:
    """Return the program in the place of a runtime. Podman takes crun if it exists, so runc may stand in."""
    return (
        "#!/bin/sh\n"
        f"real=$(PATH={USUAL_PATH}; command -v {runtime} || command -v runc) || exit 127\n"
        'case " $* " in *" create "* | *" run "*)\n'  # only a new container is worth a start of Python
        f'  exec /{STAND_INS}/runtime-guard "$real" "$@"\n'
        "esac\n"
        'exec "$real" "$@"\n'
    )


def _module_file(module: ModuleType) -> tuple[str, str]:
    """Return the path and the text of a module's copy."""
    return f"{STAND_INS}/linux/{module.__name__.rpartition('.')[2]}.py", source_of(module)


def source_of(module: ModuleType) -> str:
    """Return the text of a module."""
    package, _dot, name = module.__name__.rpartition(".")
    # The cache behind `inspect.getsource` fails when threads read from Ansible's zip file at once.
    return cast(bytes, pkgutil.get_data(package, f"{name}.py")).decode()


def machine_network_keys(top: Path = Path("/proc/sys")) -> dict[str, str]:
    """Return the network keys that can be set on this machine, apart from those of its interfaces."""
    keys = {}
    for pattern in ("net/*", "net/*/*", "net/*/route/*", "net/*/neigh/default/*"):
        for path in top.glob(pattern):
            with contextlib.suppress(OSError):
                if path.stat().st_mode & 0o200 and not path.name.endswith("_key"):
                    keys[str(path.relative_to(top))] = path.read_text(encoding="utf-8").strip()
    return keys


def _launcher(module: str) -> str:
    return (
        "#!/usr/bin/python3 -IS\n"
        "import sys\n"
        f"sys.path.insert(0, '/{STAND_INS}')\n"
        f"from linux.{module} import main\n"
        "sys.exit(main(sys.argv[1:]))\n"
    )


def _units() -> dict[str, str]:
    interface_keys = " ".join(
        f"--prefix=/net/{family}/{kind}" for family in ("ipv4", "ipv6") for kind in ("conf", "neigh")
    )
    return {
        f"{UNITS}/sysinit.target.d/foundation-testbed.conf": (
            "[Unit]\nWants=foundation-testbed-stand-ins.service\n"
        ),
        f"{UNITS}/foundation-testbed-stand-ins.service": (
            "[Unit]\n"
            "Description=Memory, processors and kernel settings of this container\n"
            "DefaultDependencies=no\n"
            "Before=systemd-sysctl.service systemd-tmpfiles-setup.service apparmor.service\n"
            "Before=sysinit.target shutdown.target\n"
            "Conflicts=shutdown.target\n"
            "StartLimitIntervalSec=0\n"
            "[Service]\n"
            f"ExecStartPre=/{STAND_INS}/divert-sysctl\n"
            f"ExecStartPre={SKIP_PROFILES}\n"
            f"ExecStartPre=/bin/sh -c 'mountpoint -q /proc/meminfo || {PROGRAM} mount'\n"
            f"ExecStart={PROGRAM} refresh\n"
            "OOMScoreAdjust=-900\n"
            "Restart=always\n"
            "RestartSec=1\n"
        ),
        f"{UNITS}/systemd-sysctl.service.d/foundation-testbed.conf": (
            f"[Service]\nExecStartPost={PROGRAM} remember\n"
        ),
        **{f"{UNITS}/{unit}.d/foundation-testbed.conf": NO_SANDBOX for unit in SANDBOXED_UNITS},
        # On a machine, udev applies the keys of an interface once that has its name.
        f"{UNITS}/foundation-testbed-site.service.d/sysctl.conf": (
            f"[Service]\nExecStartPost=-/lib/systemd/systemd-sysctl {interface_keys}\n"
        ),
    }
