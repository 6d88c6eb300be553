# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which kernel settings a container can have, and which of those that were asked for have no effect.

A key is a path below /proc/sys, such as `vm/swappiness`. A container owns the keys of its namespaces. All
others are shared with its machine: the stand-in for `sysctl` remembers their values, and never writes them.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple, Optional

STAND_INS = "usr/lib/foundation-testbed-twin"
"""Below a node's root, the folder of the stand-ins; only a twin's servers in containers have it."""
MACHINE_KEYS = f"{STAND_INS}/network-keys.json"
"""The network keys that can be set on the machine, with their values. A container sees only some of them."""
STATE = "run/foundation-testbed-twin"
OF_CONTAINERS = f"{STATE}/of-containers"
"""Has an empty file for each setting that a container of Docker or Podman has asked for in vain."""
TUNED_FOLDERS = (
    "sys/kernel/mm", "sys/devices/system/cpu/cpufreq", "sys/devices/system/node/node*/hugepages",
    "sys/module/nf_conntrack/parameters",
)  # fmt: skip
"""The folders of /sys that roles write to. A container gets copies of them."""
COPIES = f"{STATE}/copies"
"""The folder with these copies, each at the path of its original. An unchanged file has the time 0."""

# The keys of the IPC and UTS namespaces, which systemd-nspawn mounts read-only with all the rest.
OWN_KEYS = (
    "fs/mqueue", "kernel/domainname", "kernel/hostname", "kernel/msgmax", "kernel/msgmnb", "kernel/msgmni",
    "kernel/sem", "kernel/shm_rmid_forced", "kernel/shmall", "kernel/shmmax", "kernel/shmmni",
)  # fmt: skip
# Some kernels let every network namespace write these, although they change the whole machine.
LEAKING_KEYS = (
    "net/ipv4/tcp_allowed_congestion_control", "net/netfilter/nf_conntrack_buckets",
    "net/netfilter/nf_conntrack_expect_max", "net/netfilter/nf_conntrack_max",
    "net/netfilter/nf_hooks_lwtunnel",
)  # fmt: skip
# Common keys of Debian's kernel that the machine may not have, or not show if it is a container itself.
DEBIAN_KEYS = (
    "dev/tty/ldisc_autoload", "fs/aio-max-nr", "kernel/hung_task_timeout_secs", "kernel/kexec_load_disabled",
    "kernel/modules_disabled", "kernel/nmi_watchdog", "kernel/numa_balancing",
    "kernel/sched_autogroup_enabled", "kernel/sysrq", "kernel/unprivileged_bpf_disabled",
    "kernel/unprivileged_userns_clone", "kernel/yama/ptrace_scope", "net/bridge/bridge-nf-call-arptables",
    "net/bridge/bridge-nf-call-ip6tables", "net/bridge/bridge-nf-call-iptables", "net/core/bpf_jit_harden",
    "net/core/default_qdisc", "net/core/netdev_budget", "net/core/netdev_max_backlog", "net/core/optmem_max",
    "net/core/rmem_default", "net/core/rmem_max", "net/core/wmem_default", "net/core/wmem_max",
    "net/ipv4/neigh/default/gc_thresh1", "net/ipv4/neigh/default/gc_thresh2",
    "net/ipv4/neigh/default/gc_thresh3", "net/ipv4/tcp_max_orphans", "net/ipv4/tcp_mem", "net/ipv4/udp_mem",
    "net/nf_conntrack_max", "vm/nr_hugepages", "vm/zone_reclaim_mode",
)  # fmt: skip
CONGESTION_CONTROL = "net/ipv4/tcp_congestion_control"
# A network namespace may choose one of these only if the machine allows it.
ALGORITHMS = ("bbr", "bic", "cdg", "cubic", "dctcp", "highspeed", "htcp", "hybla", "illinois", "westwood")
CONFIGURATION_FOLDERS = ("etc", "run", "usr/local/lib", "usr/lib")
# Every host of Debian, Ubuntu or Red Hat has some of these files; what they set is no wish of the user.
DISTRIBUTION_FILES = (
    "10-bufferbloat.conf", "10-console-messages.conf", "10-coredump-debian.conf",
    "10-default-yama-scope.conf", "10-kernel-hardening.conf", "10-magic-sysrq.conf", "10-map-count.conf",
    "10-ptrace.conf", "10-zeropage.conf", "50-coredump.conf", "50-default.conf",
    "50-libkcapi-optmem_max.conf", "50-pid-max.conf", "99-protect-links.conf",
)  # fmt: skip
_NUMBERS = re.compile(r"(\s*-?(0x[0-9a-fA-F]+|[0-9]+)(?=\s|$))+\s*")


class Assignment(NamedTuple):
    """A line of a sysctl.conf. One that starts with `-` may fail without an error."""

    name: str
    value: str
    may_fail: bool = False


def key_of(name: str) -> str:
    """Return the key for a name of `sysctl`, in which dots and slashes swap if a dot comes first."""
    is_dotted = re.match(r"[^/]*\.", name)
    return name.translate(str.maketrans("./", "/.")) if is_dotted else name.strip("/")


def name_of(key: str) -> str:
    """Return a key as `sysctl` prints it."""
    return key.translate(str.maketrans("./", "/."))


def parse_assignment(line: str) -> Optional[Assignment]:
    """Return what a line of a sysctl.conf assigns; None for a comment, or any other line."""
    name, equals, value = (part.strip() for part in line.partition("="))
    if not equals or not name or name.startswith(("#", ";")):
        return None
    return Assignment(name.removeprefix("-"), value, name.startswith("-"))


def is_own(key: str) -> bool:
    """Return whether writing a key can change only this container."""
    if ".." in key.split("/"):
        return False
    if key.startswith("net/"):
        return key not in LEAKING_KEYS
    return key in OWN_KEYS or key.rpartition("/")[0] in OWN_KEYS


@dataclass(frozen=True)
class Kernel:
    """The kernel as the container with this `root` sees it, and the values that were set in vain.

    These are kept below /run, one file for each key, so a reboot forgets them as a kernel would.
    """

    root: Path = Path("/")

    def is_shared(self, key: str, value: str) -> bool:
        """Return whether a server could take this setting, but a container cannot."""
        if key == CONGESTION_CONTROL:
            allowed = self.real_value("net/ipv4/tcp_allowed_congestion_control") or ""
            return value in ALGORITHMS and value not in allowed.split()
        if self._is_writable(key):
            return not is_own(key)
        return key in DEBIAN_KEYS or key in LEAKING_KEYS or key in self._machine_keys()

    def accepts(self, key: str, value: str) -> bool:
        """Return whether a value has the right form: a key that holds numbers takes nothing else."""
        holds_numbers = _NUMBERS.fullmatch(self.real_value(key) or self._machine_keys().get(key, ""))
        return not holds_numbers or bool(_NUMBERS.fullmatch(value))

    def real_value(self, key: str) -> Optional[str]:
        """Return the value that is in force, or None if the container cannot read it."""
        try:
            return (self.root / "proc/sys" / key).read_text(encoding="utf-8", errors="replace").strip()
        except (OSError, ValueError):
            return None

    def stand_in_value(self, key: str) -> Optional[str]:
        """Return the value that was set in vain, or the machine's if the key is hidden; otherwise None."""
        hidden_value = self._machine_keys().get(key) if self.real_value(key) is None else None
        return self.remembered().get(key, hidden_value)

    def remember(self, key: str, value: str) -> None:
        """Keep a value that cannot take effect; raises OSError, such as for a user other than root."""
        self._memory.mkdir(parents=True, exist_ok=True)
        (self._memory / name_of(key)).write_text(value, encoding="utf-8")

    def forget(self, key: str) -> None:
        """Drop what was kept for a key, if anything."""
        if key in self.remembered():
            (self._memory / name_of(key)).unlink(missing_ok=True)

    def remembered(self) -> dict[str, str]:
        """Return the values that were set in vain since the boot, by key."""
        return {key_of(path.name): _text(path) for path in sorted(self._memory.glob("*"))}

    def configuration_files(self, kind: str) -> list[Path]:
        """Return the files in the folders `kind`, such as sysctl.d, in the order in which they apply."""
        by_name: dict[str, Path] = {}
        for folder in CONFIGURATION_FOLDERS:
            for path in (self.root / folder / kind).glob("*.conf"):
                by_name.setdefault(path.name, path)
        return [by_name[name] for name in sorted(by_name)]

    def remember_configuration(self) -> None:
        """Keep those settings of sysctl.d that systemd-sysctl has skipped."""
        for path in self.configuration_files("sysctl.d"):
            lines = [] if path.name in DISTRIBUTION_FILES else _text(path).splitlines()
            for name, value, _may_fail in filter(None, map(parse_assignment, lines)):
                if self.is_shared(key_of(name), value):
                    self.remember(key_of(name), value)

    def without_effect(self) -> list[str]:
        """Return the names of the settings that have no effect; none on a host without the stand-ins.

        A value that the machine has anyway is left out. Values are not named, as they may come from a vault.
        """
        if not (self.root / STAND_INS).is_dir():
            return []
        keys = [
            name_of(key)
            for key, value in self.remembered().items()
            if (self.real_value(key) or "").split() != value.split()
        ]
        of_containers = sorted(path.name for path in (self.root / OF_CONTAINERS).glob("*"))
        return list(
            dict.fromkeys([*keys, *self._written_in_vain(), *self._skipped_at_boot(), *of_containers])
        )

    def _written_in_vain(self) -> Iterator[str]:
        """Yield the files of /sys that were written since the boot."""
        for path in sorted((self.root / COPIES).rglob("*")):
            if path.is_file() and path.stat().st_mtime:
                yield f"/{path.relative_to(self.root / COPIES)}"

    def _skipped_at_boot(self) -> Iterator[str]:
        """Yield the profiles, modules, swap areas and kernel files that systemd skips in a container."""
        if (self.root / "etc/systemd/system/sysinit.target.wants/apparmor.service").is_symlink():
            yield "AppArmor"
        for module, *_options in _rows(self.configuration_files("modules-load.d")):
            if not (self.root / "sys/module" / module.replace("-", "_")).exists():
                yield f"module {module}"
        for row in _rows([self.root / "etc/fstab"]):
            if row[2:3] == ["swap"]:
                yield f"swap {row[0]}"
        for row in _rows(self.configuration_files("tmpfiles.d")):
            path = row[1] if row[0].startswith("w") and len(row) > 1 else ""
            if path.startswith(("/sys/", "/proc/sys/")) and not is_own(path.removeprefix("/proc/sys/")):
                yield path

    @property
    def _memory(self) -> Path:
        return self.root / STATE / "sysctl"

    def _is_writable(self, key: str) -> bool:
        """Return whether a key's mode allows writing; its mount may still be read-only."""
        path = self.root / "proc/sys" / key
        with contextlib.suppress(OSError, ValueError):
            return ".." not in path.parts and path.is_file() and bool(path.stat().st_mode & 0o200)
        return False

    def _machine_keys(self) -> dict[str, str]:
        return dict(json.loads(_text(self.root / MACHINE_KEYS) or "{}"))


def _rows(paths: list[Path]) -> Iterator[list[str]]:
    """Yield the words of each line of some files, without comments and empty lines."""
    for path in paths:
        for words in map(str.split, _text(path).splitlines()):
            if words and not words[0].startswith(("#", ";")):
                yield words


def _text(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
