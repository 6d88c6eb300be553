# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Control libvirt on this machine, and start a daemon if there is none."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Optional

from ..lab.cgroup import systemd_is_init
from ..lab.command import LabError, run
from ..linux.processes import read_process
from ..waiting import wait_until

URI = "qemu:///system"
RUN_DIR = Path("/run/foundation-testbed-libvirt")
STARTS_S, STOPS_S = 60.0, 30.0
# Used only by the testbed's own daemon. As root, libvirt need not query QEMU's capabilities at every start,
# and leaves file owners, control groups and namespaces alone.
QEMU_CONF = """user = "root"
group = "root"
dynamic_ownership = 0
remember_owner = 0
security_driver = "none"
namespaces = []
cgroup_controllers = []
stdio_handler = "file"
"""


def virsh(*words: str, timeout_s: float = 60.0) -> str:
    """Run virsh and return its output; raises LabError."""
    return run(["virsh", "-q", "-c", URI, *words], timeout_s=timeout_s)


def problem() -> Optional[str]:
    """Return why libvirt does not answer, or None if it does."""
    try:
        virsh("version")
    except LabError as error:
        return str(error)
    return None


def running(name: str) -> bool:
    """Return whether a machine is running; False if libvirt does not know it."""
    return name in virsh("list", "--name").split()


def machines(prefix: str) -> list[str]:
    """Return the machines whose names start with `prefix`, running or not."""
    return sorted(name for name in virsh("list", "--all", "--name").split() if name.startswith(prefix))


def cut(name: str) -> None:
    """Cut a machine's power; does nothing if it is off. Raises LabError."""
    if running(name):
        virsh("destroy", name)


def remove(name: str) -> None:
    """Cut a machine's power and undefine it; does nothing if libvirt does not know it. Raises LabError."""
    cut(name)
    if name in machines(name):
        virsh("undefine", name)


def needs_daemon() -> bool:
    """Return whether `ensure` would start a daemon; raises LabError if the user has to start it."""
    why = problem()
    if why is not None and systemd_is_init():
        raise LabError(f"libvirt does not answer ({why}); start it: systemctl start libvirtd")
    return why is not None


def ensure() -> bool:
    """Start a daemon if libvirt does not answer; returns whether it did so. Raises LabError."""
    if not needs_daemon():
        return False
    RUN_DIR.mkdir(mode=0o700, exist_ok=True)
    conf, log = RUN_DIR / "qemu.conf", RUN_DIR / "libvirtd.log"
    conf.write_text(QEMU_CONF, encoding="utf-8")
    # In its own mount namespace, so that /etc does not change. A private one would hold other labs' disks.
    script = 'mount --bind "$0" /etc/libvirt/qemu.conf && exec libvirtd'
    with log.open("w", encoding="utf-8") as output:
        daemon = subprocess.Popen(  # pylint: disable=consider-using-with
            ["unshare", "--mount", "--propagation", "slave", "sh", "-c", script, str(conf)],
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    (RUN_DIR / "pid").write_text(str(daemon.pid), encoding="utf-8")
    if not wait_until(lambda: problem() is None, STARTS_S, 0.1):
        last = log.read_text(encoding="utf-8", errors="replace")[-500:]
        stop()
        raise LabError(f"libvirtd did not answer within {STARTS_S:g} s of its start: {last}")
    return True


def our_daemon() -> Optional[int]:
    """Return the process id of the daemon that `ensure` started, or None."""
    with contextlib.suppress(OSError, ValueError):
        pid = int((RUN_DIR / "pid").read_text(encoding="utf-8"))
        if (process := read_process(pid)) and process.name == "libvirtd":
            return pid
    return None


def stop() -> None:
    """Stop the daemon that `ensure` started, if any; running machines continue. Raises LabError."""
    pid = our_daemon()
    if pid is not None:
        os.kill(pid, signal.SIGTERM)
        if not wait_until(lambda: our_daemon() is None, STOPS_S):
            raise LabError(f"libvirtd ({pid}) did not stop within {STOPS_S:g} s")
    shutil.rmtree(RUN_DIR, ignore_errors=True)
