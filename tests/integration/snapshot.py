# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Return a lab of containers to an earlier state, in seconds and without Ansible."""

from __future__ import annotations

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from ansible_collections.foundation.testbed.plugins.module_utils.lab.lock import locked
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from support import STATE_DIR, wait_until

COPY = ("cp", "--archive", "--preserve=xattr", "--reflink=auto", "--")
REMOVE = ("rm", "--recursive", "--force", "--one-file-system", "--")


def on_hosts(testbed_id, names, script):
    """Run a shell script on some hosts at once; it must succeed on all."""
    lab = LabPaths(STATE_DIR, testbed_id)
    login = ["-F", os.devnull, "-i", lab.ssh / "id_ed25519", f"-oUserKnownHostsFile={lab.ssh}/known_hosts"]

    def run(name):
        command = ["ssh", *login, "-oBatchMode=yes", f"root@{ContainerSwitch(lab, name).address}", "sh -e"]
        done = subprocess.run(command, input=script, text=True, capture_output=True, check=False, timeout=120)
        assert done.returncode == 0, f"{name}: {script}: {done.stdout}{done.stderr}"

    with ThreadPoolExecutor() as pool:
        list(pool.map(run, names))


def until_success(command):
    """Return a script that repeats a command until it succeeds, and fails after a minute."""
    return f"end=$(($(date +%s) + 60)); until {command}; do test $(date +%s) -lt $end; sleep 0.2; done"


class Snapshot:
    """A copy of all that the hosts of a lab have written, including the observers.

    To the hosts, a restore is a boot after a power cut that lost no data. Each copy lies in its host's
    folder, so `testbed down` removes it.
    """

    def __init__(self, testbed_id):
        self.lab = LabPaths(STATE_DIR, testbed_id)
        self.switches = [ContainerSwitch(self.lab, name) for name in self.lab.node_names()]
        self.limits = {switch.name: switch.note() for switch in self.switches}

    def take(self):
        """Switch the hosts off, and copy their files. They stay off until `restore`."""
        with locked(self.lab):
            self._for_each_host(ContainerSwitch.cut)
            self._for_each_host(copy_files)

    def restore(self):
        """Boot the hosts from their copies, and wait until systemd has started their units."""
        with locked(self.lab):
            self._for_each_host(ContainerSwitch.cut)
            self._for_each_host(replace_files)
            for switch in self.switches:
                switch.on(self.limits[switch.name])
        for switch in self.switches:
            wait_until(switch.answers, f"{switch.name} answers ssh", every_s=0.1)
        has_booted = until_success("systemctl is-system-running | grep -qE 'running|degraded'")
        on_hosts(self.lab.testbed_id, self.lab.node_names(), has_booted)

    def _for_each_host(self, step):
        with ThreadPoolExecutor() as pool:
            list(pool.map(step, self.switches))


def copy_files(switch):
    paths = switch.node.paths
    (paths.home / "snapshot").mkdir()
    folders = [folder for folder in (paths.upper, paths.container) if folder.exists()]
    subprocess.run([*COPY, *folders, paths.home / "snapshot"], check=True)


def replace_files(switch):
    paths = switch.node.paths
    switch.node.mount_anew()  # leaves the overlay unmounted, and repairs a disk that a fault has failed
    subprocess.run([*REMOVE, paths.upper, paths.work, paths.container], check=True)
    subprocess.run([*COPY, *(paths.home / "snapshot").iterdir(), paths.disk], check=True)
    paths.work.mkdir()
    if switch.node.has_disk():  # or a test's power cut would lose deployed files
        subprocess.run(["sync", "--file-system", paths.disk], check=True)
