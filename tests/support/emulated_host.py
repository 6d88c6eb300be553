# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Boot the files of `debian13` in an emulated machine, with their own kernel, initrd and systemd.

The machine reaches no network. Its ssh server is forwarded to a port on loopback. Its clock counts its own
instructions (10^9 a second), so it is a slow but idle machine, however long the emulation takes.
"""

from __future__ import annotations

import contextlib
import json
import socket
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.vms.domain import EMULATED
from cloud_image import run
from debian13 import ENVIRONMENT
from support import wait_until

MEMORY_MIB, DISK = 4096, "10G"
BOOT_S = 1800
TRACES = "import json, support; print(json.dumps(support.traces_on_machine()))"
NETWORK = "[Match]\nName=en*\n\n[Network]\nDHCP=ipv4\n"
# These take long to start, and few tests need them.
DISABLED_UNITS = (
    "libvirtd.service",
    "libvirt-guests.service",
    "virtlogd.service",
    "docker.service",
    "containerd.service",
)


@dataclass(frozen=True)
class EmulatedHost:
    """A running machine; `folder` has its disk, console and ssh keys."""

    folder: Path
    port: int

    def attempt(self, script: str, timeout_s: float = 900) -> subprocess.CompletedProcess[str]:
        """Run a shell script in the project's folder, in a login session of root."""
        options = {
            "UserKnownHostsFile": self.folder / "known_hosts",
            "HostKeyAlias": "host",
            "BatchMode": "yes",
            "ConnectTimeout": 300,
        }
        ssh = ["ssh", "-F", "none", "-i", str(self.folder / "key"), "-p", str(self.port)]
        ssh += [f"-o{name}={value}" for name, value in options.items()]
        return subprocess.run(
            [*ssh, "root@127.0.0.1", f"set -e; {ENVIRONMENT}; {script}"],
            text=True,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            check=False,
            timeout=timeout_s,
        )

    def run(self, script: str, timeout_s: float = 900) -> str:
        """Run a shell script that must succeed, and return its output."""
        done = self.attempt(script, timeout_s)
        assert done.returncode == 0, f"{script}: exit status {done.returncode}: {done.stdout[-6000:]}"
        return done.stdout

    def traces(self) -> set[str]:
        """Return everything that a lab could leave on the machine."""
        by_kind = json.loads(self.run(f"PYTHONPATH=tests/integration python -c '{TRACES}'"))
        by_kind["units"] = self.run(
            "systemctl list-units --all --plain --no-legend 'foundation*'"
        ).splitlines()
        by_kind["AppArmor"] = self.run("ls /sys/kernel/security/apparmor/policy/namespaces").split()
        return {f"{kind}: {line}" for kind, lines in by_kind.items() for line in lines}


@contextlib.contextmanager
def powered_on(root: Path, folder: Path) -> Iterator[EmulatedHost]:
    """Make a disk of `root` in `folder` and start a machine with it; yields it once it has booted."""
    _configure(root, folder)
    disk = folder / "disk"
    run("mke2fs", "-q", "-t", "ext4", "-d", str(root), str(disk), DISK)
    host = EmulatedHost(folder, _free_port())
    with subprocess.Popen(_command(root, disk, host.port), stdin=subprocess.DEVNULL) as machine:
        try:
            wait_until(lambda: host.attempt("true").returncode == 0, "the host's ssh server", BOOT_S)
            host.run("systemctl is-system-running --wait", BOOT_S)
            yield host
        finally:
            machine.kill()
            disk.unlink()


def _configure(root: Path, folder: Path) -> None:
    """Give the machine its network and ssh keys, as cloud-init would."""
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(folder / "key"))
    host_key = (root / "etc/ssh/ssh_host_ed25519_key.pub").read_text(encoding="utf-8")
    for path, text in {
        folder / "known_hosts": f"host {host_key}",
        root / "root/.ssh/authorized_keys": (folder / "key.pub").read_text(encoding="utf-8"),
        root / "etc/systemd/network/10-wired.network": NETWORK,
        root / "etc/fstab": "/dev/vda / ext4 defaults 0 0\n",
        root / "etc/hostname": "debian13\n",
        root / "etc/hosts": "127.0.0.1 localhost debian13\n",
        root / "etc/resolv.conf": "",
        root / "var/lib/systemd/linger/root": "",  # or each login would start root's own systemd
    }.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    run("systemctl", "--quiet", f"--root={root}", "enable", "systemd-networkd.service")
    run("systemctl", "--quiet", f"--root={root}", "disable", *DISABLED_UNITS)


def _free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def _command(root: Path, disk: Path, port: int) -> list[str]:
    parameters = f"root=/dev/vda rw console=ttyS0 quiet panic=1 mitigations=off {EMULATED}"
    return [
        *("qemu-system-x86_64", "-nodefaults", "-display", "none", "-no-reboot"),
        *("-accel", "tcg,thread=single,tb-size=1024", "-icount", "shift=0", "-rtc", "clock=vm"),
        # The oldest processor that NumPy accepts; the vector instructions of newer ones are emulated slowly.
        *("-machine", "pc", "-cpu", "Nehalem", "-smp", "1", "-m", str(MEMORY_MIB)),
        *("-kernel", str(root / "vmlinuz"), "-initrd", str(root / "initrd.img"), "-append", parameters),
        *("-drive", f"file={disk},format=raw,if=virtio,cache=unsafe"),
        *("-nic", f"user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:{port}-:22"),
        *("-serial", f"file:{disk.with_name('console')}"),
    ]
