# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One node: a system container that systemd-nspawn boots from an overlay on an image."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any, Optional

from ..lab import bridge, nspawn_remains, site_server
from ..lab.cgroup import Limits, NodeGroup, systemd_is_init, unit_group, unit_pids
from ..lab.command import LabError, run
from ..lab.keys import ensure_key
from ..lab.node_spec import NodeSpec, identity_files
from ..lab.paths import LabPaths, unpacked_images
from ..lab.root_files import read_below, write_below
from ..lab.site_network import ContainerLinks
from ..lab.site_node import SiteNode
from ..linux.files import text_of
from ..node_names import node_label
from ..paths import CONTAINER, CONTAINER_IMAGES, SHARED_VOLUMES
from ..waiting import wait_until
from . import apparmor, cgroup_version, disk, freezer, nesting, processors
from .deployed_disk import DeployedDisk
from .disk_limit import DiskLimit, can_limit
from .shared_disk import SharedDisk
from .systemd_limits import limit_properties, systemd_view

REBOOTED = 133
"""Exit status of systemd-nspawn when the node reboots and must be started again."""
LIMITS_FILE = "etc/foundation-testbed/limits.json"


class Node:
    """A container of a lab on this machine; it runs in a systemd unit, or in `group` without systemd."""

    def __init__(self, lab: LabPaths, name: str):
        self.lab = lab
        self.name = name
        self.paths = lab.node(name)
        label = node_label(name)
        self.machine = f"tb-{lab.testbed_id}-{label}"
        self.unit = f"foundation-testbed-{lab.testbed_id}-{label}.service"
        self.group = None if systemd_is_init() else NodeGroup(lab.testbed_id, label)

    def pids(self) -> set[int]:
        """Return every process of the node, including its supervisor."""
        if self.group is not None:
            return self.group.pids()
        return unit_pids(self.unit)

    def running(self) -> bool:
        """Return whether any process of the node is alive."""
        if self.group is not None:
            return bool(self.group.pids())
        return run(["systemctl", "show", "--property=ActiveState", "--value", self.unit]).strip() in (
            "active",
            "activating",
            "deactivating",
        )

    def made_from(self) -> Optional[dict[str, Any]]:
        """Return the identity the node was created with, or None if it is missing or incomplete."""
        try:
            return dict(json.loads(self.paths.spec.read_text(encoding="utf-8")))
        except (OSError, ValueError, TypeError):
            return None

    def create(self, spec: NodeSpec, authorized_key: str, hosts: dict[str, str]) -> None:
        """Create the node's files: overlay, name, address, keys; raises LabError."""
        self._make_disk(spec)
        self.mount(spec.images)
        files = identity_files(spec, authorized_key, hosts)
        if spec.site and not spec.site.is_observer:
            files |= site_server.stand_in_files(site_server.machine_network_keys())
        if spec.site and spec.site.runs_containers:
            files |= site_server.guard_files()
        for name, (text, mode) in files.items():
            write_below(self.paths.root, name, text, mode)
        host_key = self.lab.host_key(self.name)
        ensure_key(host_key, self.machine)
        for suffix, mode in (("", 0o600), (".pub", 0o644)):
            text = host_key.with_name(host_key.name + suffix).read_text(encoding="utf-8")
            write_below(self.paths.root, f"etc/ssh/ssh_host_ed25519_key{suffix}", text, mode)
        if spec.site and not spec.site.is_observer:
            DeployedDisk(self.paths).note_unused()
        self._record(spec)
        if self.has_disk():  # the node's identity must survive a power cut
            run(["sync", "--file-system", str(self.paths.disk)])

    def create_as_deployed(self, spec: NodeSpec, files: Mapping[str, Optional[str]]) -> None:
        """Create the node from the copy of a deployed disk in its folder, with some `files` replaced."""
        self._make_disk(spec)
        deployed = DeployedDisk(self.paths)
        deployed.replace_files(files)
        deployed.mark()
        self.mount(spec.images)
        self._record(spec)

    def _make_disk(self, spec: NodeSpec) -> None:
        bytes_per_inode = disk.BYTES_PER_INODE
        if spec.site and spec.site.runs_containers:
            bytes_per_inode = disk.USUAL_BYTES_PER_INODE
        elif spec.site and spec.disk_bytes:
            bytes_per_inode = disk.server_bytes_per_inode(spec.disk_bytes)
        disk.make(self.paths, spec.disk_bytes, bytes_per_inode)
        disk.mount(self.paths)
        for folder in (self.paths.upper, self.paths.work, self.paths.root):
            folder.mkdir(parents=True, exist_ok=True)

    def _record(self, spec: NodeSpec) -> None:
        self.paths.spec.write_text(json.dumps(spec.identity(), sort_keys=True), encoding="utf-8")

    def mount(self, images: Sequence[str]) -> None:
        """Mount the node's root unless it is mounted. A failed disk is mounted again; a restore finished."""
        disk.mount(self.paths)
        if self.has_disk() and disk.fails(self.paths):
            self.mount_anew()
        if DeployedDisk(self.paths).is_marked():
            self._unmount_root()
            DeployedDisk(self.paths).finish()
        if not os.path.ismount(self.paths.root):
            layers = f"lowerdir={':'.join(images)},upperdir={self.paths.upper},workdir={self.paths.work}"
            # If the node has a disk of its own, only xino gives its files the device number of their folders.
            # Without that, each file looks like a mount point. Where the kernel cannot map an inode's number,
            # it falls back to that behaviour, and mounts all the same.
            options = f"{layers},xino=on"
            run(["mount", "-t", "overlay", f"overlay-{self.machine}", "-o", options, str(self.paths.root)])

    def replace_disk(self, images: Sequence[str]) -> None:
        """Give a node that is off its disk from before the first playbook; raises LabError or OSError."""
        self._unmount_root()
        DeployedDisk(self.paths).make_blank()
        self.mount(images)

    def _site(self) -> Optional[SiteNode]:
        site = (self.made_from() or {}).get("site")
        return SiteNode.of(site) if site else None

    def _runs_containers(self) -> bool:
        site = self._site()
        return site is not None and site.runs_containers

    def site_links(self) -> Optional[ContainerLinks]:
        """Return the links of a node in a twin; None in any other lab."""
        site = self._site()
        return ContainerLinks(self.lab, self.name, site) if site else None

    def boot_command(self, limits: Limits) -> list[str]:
        """Return the command that runs the node; in a twin, this writes the script that it names."""
        links = self.site_links()
        needs_v2 = cgroup_version.needs_v2(self.paths.root, self._runs_containers())
        setting = cgroup_version.WITH_V2 if needs_v2 else ()
        if links is None:
            return [*setting, *self._nspawn(f"--network-bridge={bridge.bridge_name(self.lab.testbed_id)}")]
        options = ["--private-network", "--network-namespace-path=/proc/self/ns/net"]
        if own := self._processors(limits):
            options.append(f"--cpu-affinity={','.join(map(str, own))}")
        nspawn = self._nspawn(*options, *site_server.NSPAWN_OPTIONS)
        if self._runs_containers():
            nspawn = nesting.nested(nspawn, self.paths)
        script = self.paths.home / "boot.sh"
        write_below(
            self.paths.home,
            script.name,
            links.boot_script([*setting, *nspawn], apparmor.ensure(self.lab.testbed_id)),
            0o600,
        )
        return ["sh", "-e", str(script)]

    def _processors(self, limits: Limits) -> list[int]:
        """Return the processors of a twin's server; none for any other node, which may use them all."""
        site = self._site()
        if site is None or site.is_observer:
            return []
        return processors.assign(self.lab, self.name, limits.cpus)

    def _nspawn(self, *network: str) -> list[str]:
        return [
            "systemd-nspawn",
            "--quiet",
            f"--directory={self.paths.root}",
            f"--machine={self.machine}",
            "--register=no",
            "--keep-unit",
            "--boot",
            *network,
            "--console=read-only",
            "--link-journal=no",
            "--resolv-conf=off",
            "--timezone=off",
            *(f"{flag}={own}:{to}" for flag, own, to in self._oci_mounts()),
            "systemd.show_status=1",
        ]

    def _oci_mounts(self) -> list[tuple[str, Path, Path]]:
        """Return the folders that a node with crun needs: its overlay cannot hold the layers of another."""
        images = (self.made_from() or {}).get("images", ())
        mounts = [
            ("--bind", self.paths.container, CONTAINER),
            ("--bind-ro", unpacked_images(self.lab.state_dir), CONTAINER_IMAGES),
        ]
        if (shared := SharedDisk(self.lab).folder).exists():
            mounts.append(("--bind", shared, SHARED_VOLUMES))
        has_crun = any(Path(image, "usr/bin/crun").exists() for image in images)
        return mounts if has_crun and self._site() is None else []

    def _tell(self, limits: Limits) -> None:
        """Write the limits to a file in the node, as its own control group does not always show them all."""
        values = {
            **asdict(limits),
            "disk_bytes": (self.made_from() or {}).get("disk_bytes"),
            "disk_limit": self.has_disk() and can_limit(Path("/proc/mounts").read_text(encoding="utf-8")),
        }
        text = json.dumps(values, sort_keys=True)
        if read_below(self.paths.root, LIMITS_FILE) != text:
            write_below(self.paths.root, LIMITS_FILE, text)

    def unmount(self) -> None:
        """Unmount the node's root and its disk, which must not be in use; raises LabError."""
        self._unmount_root()
        disk.unmount(self.paths)

    def _unmount_root(self) -> None:
        if os.path.ismount(self.paths.root):
            nspawn_remains.remove(self.machine, self.paths.root)
            disk.unmount_point(self.paths.root)

    def has_disk(self) -> bool:
        """Return whether the node has its own disk."""
        return self.paths.disk_image.exists()

    def disk_limit(self) -> Optional[DiskLimit]:
        """Return the limit of the node's own disk, or None if it has no disk or cannot be limited."""
        return disk.limit(self.paths, self.v2_group()) if self.has_disk() else None

    def v2_group(self) -> Optional[Path]:
        """Return the node's cgroup v2 folder, or None."""
        if self.group is not None:
            return next(
                (h.mount_point / self.group.below for h in self.group.hierarchies if h.version == 2), None
            )
        return unit_group(self.unit)

    def thaw(self) -> None:
        """Let the node go on, if a kill has left it frozen."""
        if group := self.v2_group():
            freezer.thaw(group)

    def mount_anew(self) -> None:
        """Unmount and mount the disk of a node that is off, as a booting machine would; raises LabError."""
        DeployedDisk(self.paths).forget_restore()
        self.unmount()
        disk.await_release(self.paths)
        disk.mount(self.paths)

    def start(self, limits: Limits) -> None:
        """Power the node on; returns before it has booted."""
        self._tell(limits)
        for _flag, folder, _to in self._oci_mounts():
            folder.mkdir(0o700, exist_ok=True)
        nspawn_remains.remove_socket_folder(self.machine)
        if self.group is None:
            run(
                [
                    "systemd-run",
                    "--quiet",
                    f"--unit={self.unit}",
                    "--collect",
                    *unit_properties(limits, self.paths.console),
                    *(["--property=DeviceAllow=/dev/console m"] if self._runs_containers() else []),
                    "--",
                    *self.boot_command(limits),
                ]
            )
            return
        self.group.create(limits, self._runs_containers())
        command = self.boot_command(limits)
        if self.group.takes_supervisor:
            command = ["sh", "-c", f'while "$@"; [ $? -eq {REBOOTED} ]; do :; done', "node", *command]
        if (niceness := os.nice(0)) < 0:  # that of a power program
            command = ["nice", f"--adjustment={-niceness}", *command]
        with self.paths.console.open("ab") as console:
            try:
                subprocess.Popen(
                    command,
                    stdin=subprocess.DEVNULL,
                    stdout=console,
                    stderr=console,
                    start_new_session=True,
                    preexec_fn=self.group.join,
                )
            except subprocess.SubprocessError as error:
                raise LabError(f"{self.name} cannot join its control group {self.group.below}") from error

    def set_limits(self, limits: Limits) -> bool:
        """Apply limits to the running node; returns whether they changed."""
        has_changed = self.group.set_limits(limits) if self.group else self._set_limits_of_unit(limits)
        if has_changed and (own := self._processors(limits)):
            processors.confine(self.pids(), own)
            self.boot_command(limits)  # for a reboot
        self._tell(limits)
        return has_changed

    def _set_limits_of_unit(self, limits: Limits) -> bool:
        wanted = dict(item.split("=", 1) for item in limit_properties(limits))
        names = ",".join(line.split("=")[0] for line in systemd_view(limits))
        current = run(["systemctl", "show", self.unit, f"--property={names}"])
        if set(systemd_view(limits)) <= set(current.splitlines()):
            return False
        run(["systemctl", "set-property", "--runtime", self.unit, *(f"{k}={v}" for k, v in wanted.items())])
        return True

    def kill(self, timeout_s: float = 10.0) -> None:
        """Cut the node's power; raises LabError if any process survives.

        The disk's limit is removed first: a process cannot die while it waits for the disk.
        """
        with contextlib.suppress(LabError, OSError):  # it may be off, or its disk not mounted
            held = self.disk_limit()
            if held is not None and held.get() is not None:
                held.set(None)
        if self.group is not None:
            self.group.kill(timeout_s)
        elif not wait_until(self._unit_is_killed, timeout_s):
            raise LabError(f"the unit {self.unit} survives SIGKILL")

    def _unit_is_killed(self) -> bool:
        """Return whether the unit has ended, else kill it; systemd forgets units that have ended."""
        if not self.running():
            return True
        with contextlib.suppress(LabError):
            run(["systemctl", "kill", "--signal=SIGKILL", self.unit])
        return False

    def destroy(self) -> None:
        """Remove every trace of the node from this machine, whatever state it is in; raises LabError."""
        site_links = self.site_links()
        link = None if site_links else self._let_network_die()
        self.kill()
        if site_links:
            site_links.remove()
        elif link is not None:
            bridge.remove_port(link)
        self.unmount()
        if self.group is not None:
            self.group.remove()
        if self.paths.home.exists():
            shutil.rmtree(self.paths.home)

    def _let_network_die(self) -> Optional[int]:
        """Let orphaned connections time out soon, and return the index of the host's end of the node's link.

        The kernel keeps the connections of killed processes until their last data is acknowledged or times
        out, by default after minutes. Until then, the network namespace and its link exist too.
        """
        for namespace in self._network_namespaces():
            enter = ["nsenter", f"--net={namespace}"]
            links = {link["ifname"]: link for link in json.loads(run([*enter, "ip", "-j", "link", "show"]))}
            if link := links.get("host0") or links.get("eth0"):
                run([*enter, "sysctl", "--quiet", "--write", "net.ipv4.tcp_orphan_retries=1"])
                return int(link["link_index"])
        return None

    def _network_namespaces(self) -> Iterator[str]:
        """Yield a path to each network namespace of the node, held open so that it cannot disappear."""
        seen = {Path("/proc/self/ns/net").stat().st_ino}
        for pid in sorted(self.pids()):
            with contextlib.suppress(OSError), Path(f"/proc/{pid}/ns/net").open("rb", buffering=0) as held:
                inode = os.fstat(held.fileno()).st_ino
                if inode not in seen:
                    seen.add(inode)
                    yield f"/proc/{os.getpid()}/fd/{held.fileno()}"

    def console_text(self) -> str:
        """Return everything that the node printed."""
        return text_of(self.paths.console)


def unit_properties(limits: Limits, console: Path) -> list[str]:
    """Return the properties of the transient systemd unit that runs a node."""
    held = ["Delegate=yes", "IOAccounting=yes", "KillMode=mixed", "Type=exec"]
    held += [f"RestartForceExitStatus={REBOOTED}", f"SuccessExitStatus={REBOOTED}"]
    held += ["DevicePolicy=closed", "DeviceAllow=/dev/net/tun rwm", "DeviceAllow=char-pts rw"]
    output = [f"StandardOutput=append:{console}", f"StandardError=append:{console}"]
    return [f"--property={text}" for text in [*held, *output, *limit_properties(limits)]]
