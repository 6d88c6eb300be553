# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lab of virtual machines: plan changes, create the machines' files, wait until they answer."""

from __future__ import annotations

import contextlib
import json
import shutil
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional, Protocol

from ..lab import bridge, owner
from ..lab.command import LabError, on_each
from ..lab.keeping import Decision, Wanted
from ..lab.keys import ensure_host_keys, ensure_key
from ..lab.lab_record import LabRecord
from ..lab.node_spec import NodeSpec
from ..lab.paths import LabPaths
from ..lab.site_network import SiteNetwork
from ..lab.ssh_greeting import answers_ssh
from ..linux.files import text_of
from ..waiting import wait_until
from . import libvirt
from .boot_kernel import DISK, KernelBoot
from .domain import Domain, counter_rate_khz, domain_name
from .guest_speed import measure_start_s

THREADS = 16


@dataclass(frozen=True)
class Present:
    """The state of one machine: what it was created from, its size, whether it is running."""

    identity: Optional[dict[str, Any]]
    size: Optional[dict[str, Any]]
    running: bool


@dataclass(frozen=True)
class Change:
    """The changes to make: `cut` loses power, `remove` also its files, `define` is (re)defined in libvirt."""

    remove: list[str]
    create: list[str]
    cut: list[str]
    define: list[str]
    start: list[str]

    @property
    def needed(self) -> bool:
        """Whether anything has to change."""
        return bool(self.remove or self.define or self.start)


def size_of(spec: NodeSpec) -> dict[str, Any]:
    """Return what can change without a new disk; a change requires a power cycle."""
    return {"memory_bytes": spec.limits.memory_bytes, "cpus": spec.limits.cpus}


def plan(wanted: Sequence[NodeSpec], present: dict[str, Present]) -> Change:
    """Compare the wanted machines with the present ones. Pure."""
    specs = {spec.name: spec for spec in wanted}
    stale = [n for n, one in present.items() if n not in specs or one.identity != specs[n].identity()]
    create = [name for name in specs if name not in present or name in stale]
    resized = [n for n, s in specs.items() if n not in create and present[n].size != size_of(s)]
    return Change(
        remove=sorted(stale),
        create=create,
        cut=sorted(name for name in (*stale, *resized) if present[name].running),
        define=[*create, *resized],
        start=[n for n in specs if n in create or n in resized or not present[n].running],
    )


class Boot(Protocol):
    """How the machines of a lab boot."""

    def parts(self, spec: NodeSpec, folder: Path) -> dict[str, Any]:
        """Return the fields of `Domain` that define how the machine boots."""

    def create(
        self, spec: NodeSpec, folder: Path, authorized_key: str, host_key: Path, hosts: dict[str, str]
    ) -> None:
        """Create the files of a new machine; `authorized_key` may have several lines. Raises LabError."""

    def unready(self, ssh: Sequence[str]) -> Optional[str]:
        """Return what a machine that answers ssh still waits for, or None; raises LabError if that failed."""


class VmLab:
    """The machines of one testbed."""

    def __init__(
        self,
        paths: LabPaths,
        own_bridge: Optional[str] = None,
        boot: Optional[Boot] = None,
        authorized_keys: Sequence[str] = (),
    ):
        self.paths, self.authorized_keys = paths, list(authorized_keys)
        self.prefix = domain_name(paths.testbed_id, "")
        self.bridge = own_bridge or bridge.bridge_name(paths.testbed_id)
        self.boot = boot or KernelBoot(paths.state_dir)
        self.record = LabRecord(paths)
        self.site = SiteNetwork(paths)

    def domain_name(self, node: str) -> str:
        """Return a machine's name in libvirt."""
        return self.prefix + node

    def require_controller(self) -> None:
        """Raise LabError if the machines were created for a controller with another key."""
        try:
            made_for = self._authorized.read_text(encoding="utf-8").splitlines()
        except OSError:
            made_for = [] if self.paths.node_names() else self.authorized_keys
        if made_for != self.authorized_keys:
            whose = ", ".join(line.split()[-1] for line in made_for) or "this machine itself"
            raise LabError(
                f"testbed_id: given {self.paths.testbed_id}, but the machines of that lab were created for "
                f"{whose}, with another key; allowed: another testbed_id, or destroy them first"
            )

    @property
    def _authorized(self) -> Path:
        """File with the keys of the remote controllers that the machines were created for."""
        return self.paths.ssh / "authorized_keys"

    def known_hosts(self) -> list[str]:
        """Return the machines' known_hosts lines, empty before the machines are created."""
        return text_of(self.paths.ssh / "known_hosts").splitlines()

    def present(self) -> dict[str, Present]:
        """Return the state of all machines, including those that only libvirt knows."""
        names = [name.removeprefix(self.prefix) for name in libvirt.machines(self.prefix)]
        return {name: self._present(name, name in names) for name in {*names, *self.paths.node_names()}}

    def _present(self, name: str, defined: bool) -> Present:
        try:
            made = json.loads(self.paths.node(name).spec.read_text(encoding="utf-8")) if defined else {}
        except (OSError, ValueError):
            made = {}
        running = defined and libvirt.running(self.domain_name(name))
        return Present(made.get("identity"), made.get("size"), running)

    def decide(self, wanted: Sequence[Wanted], present: dict[str, Present]) -> Decision:
        """Decide which machines are kept; raises LabError."""
        return self.record.decide(wanted, {name: one.identity for name, one in present.items()})

    def domain(self, spec: NodeSpec, kvm: bool) -> Domain:
        """Return the libvirt definition of a machine."""
        folder = self.paths.node(spec.name).home
        links = spec.site.links if spec.site else ()
        return Domain(
            name=self.domain_name(spec.name),
            memory_bytes=spec.limits.memory_bytes,
            cpus=spec.limits.cpus,
            disk=str(folder / DISK),
            bridge=self.bridge,
            console=str(self.paths.node(spec.name).console),
            kvm=kvm,
            tsc_khz=counter_rate_khz(text_of(Path("/proc/cpuinfo"))),
            site_links=tuple((self.site.bridge_for_machines(link.network), link.mac) for link in links),
            **self.boot.parts(spec, folder),
        )

    def lay_out(self, change: Change, specs: Sequence[NodeSpec]) -> None:
        """Remove outdated machines, and create the files and keys of new ones; raises LabError."""
        on_each(libvirt.cut, map(self.domain_name, change.cut), THREADS)
        on_each(self._remove, change.remove, THREADS)
        owner.write(self.paths, "vm")
        if specs[0].site:
            self.site.ensure(specs[0].site)
            self.site.extend_to_machines(specs[0].site)
        else:
            self.site.remove()
        key = ensure_key(self.paths.ssh / "id_ed25519", f"foundation-testbed-{self.paths.testbed_id}")
        if self.authorized_keys:
            self._authorized.write_text("".join(f"{one}\n" for one in self.authorized_keys), encoding="utf-8")
        authorized = "\n".join([key, *self.authorized_keys])
        hosts = {spec.name: spec.address for spec in specs}
        ensure_host_keys(self.paths, hosts)
        for spec in specs:
            if spec.name in change.create:
                folder = self.paths.node(spec.name).home
                folder.mkdir(parents=True, exist_ok=True)
                self.boot.create(spec, folder, authorized, self.paths.host_key(spec.name), hosts)
                (folder / DISK).chmod(0o600)  # libvirt changes the owner as needed
            if spec.name in change.define:
                self._record(spec, None)

    def _record(self, spec: NodeSpec, size: Optional[dict[str, Any]]) -> None:
        made = {"identity": spec.identity(), "size": size}
        self.paths.node(spec.name).spec.write_text(json.dumps(made, sort_keys=True), encoding="utf-8")

    def await_ready(self, specs: Sequence[NodeSpec], timeout_s: float) -> dict[str, str]:
        """Wait until all machines answer ssh and have finished their first boot; returns what failed.

        Their sizes are recorded only then: after a failure, the next call defines the machines again.
        """
        waiting = {spec.name: "no answer over ssh" for spec in specs}
        failed: dict[str, str] = {}

        def look(spec: NodeSpec) -> None:
            try:
                why = self._unready(spec)
            except LabError as error:
                failed[spec.name] = str(error)
                why = None
            if why is None:
                del waiting[spec.name]
            else:
                waiting[spec.name] = why

        def all_ready() -> bool:
            on_each(look, [spec for spec in specs if spec.name in waiting], THREADS)
            return bool(failed) or not waiting

        wait_until(all_ready, timeout_s, 0.2)
        for spec in specs:
            if not failed and not waiting:
                self._record(spec, size_of(spec))
        late = {} if failed else {name: f"{why} within {timeout_s:g} s" for name, why in waiting.items()}
        return {**late, **failed}

    def measure_starts_s(self, specs: Sequence[NodeSpec]) -> dict[str, Optional[float]]:
        """Return how long each machine takes to start Python while all of them do."""
        with ThreadPoolExecutor(max_workers=max(len(specs), 1)) as pool:
            starts_s = pool.map(measure_start_s, [self._ssh(spec.address) for spec in specs])
        return {spec.name: start_s for spec, start_s in zip(specs, starts_s)}

    def _unready(self, spec: NodeSpec) -> Optional[str]:
        if answers_ssh(spec.address):
            return self.boot.unready(self._ssh(spec.address))
        if not libvirt.running(self.domain_name(spec.name)):
            raise LabError("it is no longer running")
        return "no answer over ssh"

    def _ssh(self, address: str) -> list[str]:
        host_keys = [
            "-o",
            f"UserKnownHostsFile={self.paths.ssh / 'known_hosts'}",
            "-o",
            "StrictHostKeyChecking=yes",
        ]
        quick = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=60"]
        return ["ssh", "-i", str(self.paths.ssh / "id_ed25519"), *host_keys, *quick, f"root@{address}"]

    def keep_consoles(self, names: Sequence[str]) -> dict[str, str]:
        """Copy the machines' console logs to a folder that outlives them; returns the paths."""
        kept = {}
        for name in names:
            console = self.paths.node(name).console
            if console.exists():
                self.paths.failures.mkdir(parents=True, exist_ok=True)
                kept[name] = str(self.paths.failures / f"{name}.console.log")
                shutil.copyfile(console, kept[name])
        return kept

    def remove(self, names: Sequence[str] = ()) -> None:
        """Remove these machines with their files, or the whole lab if none are given. Raises LabError."""
        if not names:
            # keeps power programs from starting faults
            for job in self.paths.home.glob("power/*/job.json"):
                job.unlink(missing_ok=True)
        on_each(self._remove, names or self.present(), THREADS)
        if not names:
            bridge.remove(self.paths.testbed_id)
            self.site.remove()
            shutil.rmtree(self.paths.home, ignore_errors=True)
            with contextlib.suppress(OSError):
                self.paths.home.parent.rmdir()

    def _remove(self, name: str) -> None:
        libvirt.remove(self.domain_name(name))
        shutil.rmtree(self.paths.node(name).home, ignore_errors=True)
