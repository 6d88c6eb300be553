# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Print all that a fault could leave changed on a node, as JSON; runs on the node, standard library only."""

from __future__ import annotations

import hashlib
import json
import re
import subprocess
from pathlib import Path

# Sysctls that change by themselves on an idle node.
RESTLESS_SYSCTLS = re.compile(
    r"fs\.(dentry-state|file-nr|inode-|aio-nr|quota)|kernel\.(random|ns_last_pid|pty\.nr)|net\.netfilter\.nf_conntrack"
    r"|\.(stable_secret|flush)|net\.ipv4\.tcp_fastopen_key|user\.|vm\.drop_caches"
)
RESTLESS_FILES = {"/etc/.updated", "/etc/.pwd.lock"}
# Every run takes the lock, and every search leaves the time stamp. A boot removes both.
MARKS = {"/run/foundation-testbed/claim.lock", "/run/foundation-testbed/monitoring.resumed"}
PASSING_PROCESSES = {
    "sshd",
    "python3",
    "ps",
    "sh",
    "bash",
    "systemctl",
    "systemd-user-ru",
    "(sd-pam)",
    "agetty",
}


def output_of(*command: str) -> list[str]:
    """Return the lines of a command's output, or none if the command does not exist."""
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    except FileNotFoundError:
        return []
    return done.stdout.splitlines()


def without_counters(lines: list[str]) -> list[str]:
    """Return rules without counters and comments."""
    plain = (re.sub(r"packets \d+ bytes \d+|\[\d+:\d+\]|expires \S+", "", line) for line in lines)
    return [line.rstrip() for line in plain if not line.startswith("#")]


def processes() -> list[str]:
    """Return the names of processes and whether they are stopped, without short-lived ones."""
    rows = [line.split(None, 1) for line in output_of("ps", "-eo", "state=,comm=")]
    return sorted(
        {
            f"{name} {'stopped' if state in 'Tt' else 'runs'}"
            for state, name in rows
            if name not in PASSING_PROCESSES and not name.startswith("kworker/")
        }
    )


def files(folder: str) -> list[str]:
    """Return path, mode and content hash of every file below a folder."""
    result = []
    for path in sorted(Path(folder).rglob("*")):
        if path.is_file() and not path.is_symlink() and str(path) not in RESTLESS_FILES:
            digest = hashlib.sha256(path.read_bytes()).hexdigest()[:16]
            result.append(f"{path} {path.stat().st_mode:o} {digest}")
    return result


def limits() -> list[str]:
    """Return the limits of the services, as systemd reports them; a timer loads systemd-tmpfiles-clean."""
    names = "--property=Id,MemoryMax,TasksMax,CPUQuotaPerSecUSec,LimitNOFILE,LimitNPROC,FreezerState"
    text = "\n".join(output_of("systemctl", "show", "*.service", names))
    units = [" ".join(block.split()) for block in text.split("\n\n")]
    return [
        unit for unit in units if not re.search(r"=(foundation-testbed-run|run-|user|systemd-tmpf)", unit)
    ]


def disk() -> list[str]:
    """Return files in all folders where a fault could leave some."""
    return sorted(
        str(path)
        for folder in (
            "/var/lib/foundation-testbed",
            "/run/foundation-testbed",
            "/tmp",
            "/var/tmp",
            "/dev/shm",
        )
        for path in Path(folder).rglob("*")
        if path.is_file()
        and str(path) not in MARKS
        and not str(path).startswith("/var/lib/foundation-testbed/runs")
        and "ansible" not in str(path)
        and not str(path).startswith("/dev/shm/covered-")  # see probes.py
    )


STATE = {
    "nft": without_counters(output_of("nft", "list", "ruleset")),
    "iptables": without_counters(output_of("iptables-save")),
    "qdiscs": [re.sub(r"refcnt \d+ ?", "", line) for line in output_of("tc", "qdisc", "show")],
    "filters": output_of("tc", "filter", "show", "dev", "host0"),
    "links": [re.sub(r"@if\d+", "", line.split()[0]) for line in output_of("ip", "-br", "link")],
    "routes": output_of("ip", "route", "show", "table", "all"),
    "rules": output_of("ip", "rule"),
    "sysctls": sorted(line for line in output_of("sysctl", "-a") if not RESTLESS_SYSCTLS.search(line)),
    "mounts": sorted(
        # overlayfs shows its uuid only on the first mount, although it keeps it
        re.sub(r" \d+ \d+$|,uuid=on\b", "", line)
        for line in Path("/proc/mounts").read_text().splitlines()
    ),
    "processes": processes(),
    "limits": limits(),
    "etc": files("/etc"),
    "srv": files("/srv"),
    "disk": disk(),
}

if __name__ == "__main__":
    print(json.dumps(STATE))
