# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The configuration that crun runs, after the OCI runtime specification. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..values import not_allowed
from .groups import OWN_GROUP, Bind
from .installed import HOSTS, ROOT, Spec

# Docker's defaults without MKNOD: no control group keeps this container from the node's devices.
CAPABILITIES = (
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "NET_BIND_SERVICE", "NET_RAW",
    "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
)  # fmt: skip
MORE_CAPABILITIES = {"IPC_LOCK": 14, "SYS_PTRACE": 19, "SYS_NICE": 23, "SYS_RESOURCE": 24}
"""What `cap_add` may add, with the kernel's numbers."""
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
INIT = "/dev/init"
KERNEL_MOUNTS = (
    ("/proc", "proc", "proc", "nosuid,noexec,nodev"),
    ("/sys", "sysfs", "sysfs", "nosuid,noexec,nodev,ro"),
    ("/dev", "tmpfs", "tmpfs", "nosuid,mode=755,size=64m"),
    ("/dev/pts", "devpts", "devpts", "nosuid,noexec,newinstance,ptmxmode=0666,mode=0620"),
    ("/dev/mqueue", "mqueue", "mqueue", "nosuid,noexec,nodev"),
)
# crun mounts the root without `nodev`, and an image may bring device files. A hook must read its input.
NO_DEVICES = {
    "path": "/bin/sh",
    "args": ["sh", "-c", f"while read -r _; do :; done; exec /bin/mount -n -o remount,bind,nodev {ROOT}"],
}
MASKED = ("/proc/acpi", "/proc/kcore", "/proc/keys", "/proc/scsi", "/proc/timer_list", "/sys/firmware")
READ_ONLY = ("/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger")


class Accounts:
    """The users and groups of an image, from the texts of /etc/passwd and /etc/group."""

    def __init__(self, passwd: str, group: str):
        self._users = [row for row in _rows(passwd, 6) if row[3].isdecimal()]
        self._groups = _rows(group, 4)

    def look_up(self, user: str, more_groups: list[str]) -> tuple[dict[str, Any], str]:
        """Return the ids and the home folder for USER or USER:GROUP; raises ValueError."""
        name, _, group = user.partition(":")
        uid = _number("user", name or "0", self._users)
        rows = (row for row in self._users if name == row[0] or (name or "0") == row[2])
        login, _, _, own_gid, _, home = next(rows, ["", "", "", "0", "", "/"])[:6]
        member_of = [row[2] for row in self._groups if login and not group and login in row[3].split(",")]
        gids = [_number("group", each, self._groups) for each in (group or own_gid, *member_of, *more_groups)]
        return {"uid": uid, "gid": gids[0], "additionalGids": gids}, home


def _rows(text: str, least: int) -> list[list[str]]:
    rows = (line.split(":") for line in text.splitlines())
    return [row for row in rows if len(row) >= least and row[2].isdecimal()]


def _number(key: str, name: str, rows: list[list[str]]) -> int:
    numbers = {"root": "0", **{row[0]: row[2] for row in reversed(rows)}}
    if not name.isdecimal() and name not in numbers:
        raise ValueError(f"{key}: {not_allowed(name, numbers)}; or a number")
    return int(name if name.isdecimal() else numbers[name])


def process(spec: Spec, accounts: Accounts) -> dict[str, Any]:
    """Return a process of the container; raises ValueError."""
    user, home = accounts.look_up(spec["user"], spec["group_add"])
    environment = {"PATH": PATH, "HOME": home, "HOSTNAME": spec["hostname"], **spec["environment"]}
    kept = (name for name in CAPABILITIES if not {name, "ALL"}.intersection(spec.get("cap_drop", ())))
    every = [f"CAP_{name}" for name in sorted({*kept, *spec.get("cap_add", ())})]
    low_ports = [name for name in every if name == "CAP_NET_BIND_SERVICE"]  # Docker lets any user have them
    own, passed_on = (low_ports, low_ports) if user["uid"] else (every, [])
    return {
        "args": spec["arguments"],
        "cwd": spec["working_dir"],
        "env": [f"{name}={value}" for name, value in environment.items()],
        "user": user,
        "noNewPrivileges": spec.get("no_new_privileges", False),
        "rlimits": [
            {"type": f"RLIMIT_{name.upper()}", "soft": soft % 2**64, "hard": hard % 2**64}
            for name, (soft, hard) in spec.get("ulimits", {}).items()
        ],
        "capabilities": {
            "bounding": every, "effective": own, "permitted": own, "inheritable": passed_on,
            "ambient": passed_on,
        },
    }  # fmt: skip


def runtime_config(
    spec: Spec, accounts: Accounts, resolver: str, binds: Sequence[Bind] = ()
) -> dict[str, Any]:
    """Return `config.json`. The container has the node's network and name service."""
    files = {"/etc/resolv.conf": resolver}
    if spec["init"]:
        files[INIT] = "/usr/bin/tini-static"
        spec = {**spec, "arguments": [INIT, "--", *spec["arguments"]]}
    mounts = [
        *KERNEL_MOUNTS,
        ("/dev/shm", "tmpfs", "shm", f"nosuid,noexec,nodev,mode=1777,size={spec.get('shm_size', '64m')}"),
        *((path, "tmpfs", "tmpfs", f"nosuid,noexec,{more},nodev") for path, more in spec["tmpfs"].items()),
        *((path, "bind", source, "bind,ro,rslave") for path, source in files.items()),
        (
            "/etc/hosts",
            "bind",
            str(HOSTS),
            "bind,nosuid,noexec,rslave" + ",ro" * spec.get("read_only", False),
        ),
        *((path, "bind", source, options) for path, source, options in binds),
    ]
    namespaces = ["ipc", "mount", "pid", "uts", *["cgroup"] * (OWN_GROUP in binds)]
    return {
        "ociVersion": "1.0.2",
        "root": {"path": str(ROOT), "readonly": spec.get("read_only", False)},
        "hooks": {"createContainer": [NO_DEVICES]},
        "hostname": spec["hostname"],
        "process": process(spec, accounts),
        "mounts": [
            {"destination": path, "type": kind, "source": source, "options": options.split(",")}
            for path, kind, source, options in mounts
        ],
        "linux": {
            "namespaces": [{"type": name} for name in namespaces],
            "rootfsPropagation": "rslave",
            "maskedPaths": MASKED,
            "readonlyPaths": READ_ONLY,
        },
    }
