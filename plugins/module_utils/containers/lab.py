# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lab of containers: its nodes start together, and if one fails, all new ones are removed."""

from __future__ import annotations

import contextlib
import shutil
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any, Optional

from ..lab import bridge
from ..lab.command import LabError, on_each
from ..lab.keys import ensure_host_keys, ensure_key
from ..lab.node_spec import NodeSpec
from ..lab.paths import LabPaths
from ..lab.site_network import SiteNetwork
from ..lab.ssh_greeting import answers_ssh
from ..shortfall import joined
from . import apparmor, copy_program, kernel_limits, kernel_modules, shared_mount
from .node import Node
from .shared_disk import SharedDisk
from .twin_state import TwinState, files_in_lab


@dataclass(eq=False)
class NodesNotStarted(LabError):
    """Some nodes did not start: `failures` and `time_outs` map each to a reason, `consoles` to its log."""

    failures: dict[str, str]
    time_outs: dict[str, str]
    consoles: dict[str, str] = field(default_factory=dict)

    def __str__(self) -> str:
        """Return one line for each node, with the reason why it failed or timed out."""
        lines = [f"node_start_failures: {name}: {reason}" for name, reason in sorted(self.failures.items())]
        lines += [
            f"timeout_starting_nodes: {name}: {reason}" for name, reason in sorted(self.time_outs.items())
        ]
        return "\n".join(
            f"{line} (console: {self.consoles.get(line.split(': ')[1], 'none')})" for line in lines
        )


@dataclass(frozen=True)
class Change:
    """The changes that bring the lab to the wanted state."""

    remove: list[str]
    create: list[str]
    start: list[str]
    keep: list[str]

    @property
    def needed(self) -> bool:
        """Whether anything has to change, apart from limits."""
        return bool(self.remove or self.create or self.start)


def plan(wanted: dict[str, dict[str, Any]], present: dict[str, Any], running: set[str]) -> Change:
    """Compare the wanted node identities with the present ones (None: an incomplete node)."""
    stale = {name for name, identity in present.items() if name not in wanted or wanted[name] != identity}
    create = [name for name in wanted if name not in present or name in stale]
    keep = [name for name in wanted if name not in create]
    return Change(
        remove=sorted(stale),
        create=create,
        start=[n for n in wanted if n in create or n not in running],
        keep=[name for name in keep if name in running],
    )


class Lab:
    """The nodes, the bridge and the keys of one testbed on this machine."""

    def __init__(self, paths: LabPaths):
        self.paths = paths

    def identities(self) -> dict[str, Optional[dict[str, Any]]]:
        """Return what each node was made from; None for an incomplete one."""
        return {name: Node(self.paths, name).made_from() for name in self.paths.node_names()}

    def compare(self, specs: Sequence[NodeSpec]) -> Change:
        """Return what `ensure` would change."""
        return plan(
            {spec.name: spec.identity() for spec in specs},
            self.identities(),
            {name for name in self.paths.node_names() if Node(self.paths, name).running()},
        )

    def ensure(self, specs: Sequence[NodeSpec], subnet: str, timeout_s: float) -> Change:
        """Bring the lab to the wanted state, with all nodes answering ssh within `timeout_s`.

        Raises NodesNotStarted, or LabError for anything else; either way, what this call created is removed.
        """
        change = self.compare(specs)
        standing = set(self.paths.node_names())
        began = time.monotonic()
        if change.start:
            kernel_limits.require(len(specs), len(change.start) - len(change.remove))
            _require_for_twin(specs)
        try:
            if not standing:  # a mount over the folder would hide those of existing nodes
                shared_mount.ensure(self.paths.home)
            self._close_folder()
            bridge.ensure(self.paths.testbed_id, specs[0].gateway, subnet)
            for name in change.remove:
                Node(self.paths, name).destroy()
            if specs[0].site:
                SiteNetwork(self.paths).ensure(specs[0].site)
                for name in change.keep:
                    Node(self.paths, name).thaw()
            else:
                SiteNetwork(self.paths).remove()
            self._provide_shared_disk(specs, change)
            self._create([spec for spec in specs if spec.name in change.create], specs)
            starting = [spec for spec in specs if spec.name in change.start]
            self._start(starting)
            self._await(starting, began + timeout_s, timeout_s)
        except (LabError, OSError):
            self._remove_made(standing - set(change.remove), change.create)
            raise
        return change

    def boot_from(
        self, state: TwinState, specs: Sequence[NodeSpec], subnet: str, timeout_s: float, is_monitored: bool
    ) -> None:
        """Create a lab that does not exist from the deployed state of a twin, and wait for its ssh servers.

        Raises LabError or OSError, and then leaves nothing.
        """
        kernel_limits.require(len(specs), len(specs))
        _require_for_twin(specs)

        def create(spec: NodeSpec) -> None:
            files = files_in_lab(spec, self.paths.testbed_id, is_monitored)
            Node(self.paths, spec.name).create_as_deployed(spec, files)

        try:
            shared_mount.ensure(self.paths.home)
            self._close_folder()
            own = TwinState(self.paths.home)
            state.share_with(own)
            own.start_seal()
            bridge.ensure(self.paths.testbed_id, specs[0].gateway, subnet)
            if specs[0].site:
                SiteNetwork(self.paths).ensure(specs[0].site)
            on_each(create, specs)
            ensure_host_keys(self.paths, {spec.name: spec.address for spec in specs})
            self._start(specs)
            self._await(specs, time.monotonic() + timeout_s, timeout_s)
        except (LabError, OSError):
            self.destroy()
            raise

    def _close_folder(self) -> None:
        """The folder holds the lab's keys, and nodes may have created setuid files in it."""
        self.paths.home.chmod(0o700)

    def destroy(self) -> bool:
        """Remove nodes, bridge and keys; returns whether there was anything. Raises LabError."""
        for job in self.paths.home.glob("power/*/job.json"):  # keeps power programs from starting faults
            job.unlink(missing_ok=True)
        names = self.paths.node_names()
        there = self.paths.home.exists() or bridge.present(bridge.bridge_name(self.paths.testbed_id))
        on_each(lambda name: Node(self.paths, name).destroy(), names)
        bridge.remove(self.paths.testbed_id)
        SiteNetwork(self.paths).remove()
        apparmor.remove(self.paths.testbed_id)
        SharedDisk(self.paths).remove()
        shared_mount.remove(self.paths.home)
        if self.paths.home.exists():
            shutil.rmtree(self.paths.home)
        with contextlib.suppress(OSError):
            self.paths.home.parent.rmdir()
        return there

    def _provide_shared_disk(self, specs: Sequence[NodeSpec], change: Change) -> None:
        """Keep the shared disk for as long as one of its nodes is kept."""
        users = [spec for spec in specs if spec.runs_images]
        if all(spec.name in change.create for spec in users):
            SharedDisk(self.paths).remove()
        if users:
            SharedDisk(self.paths).ensure([spec.disk_bytes for spec in users])

    def _create(self, fresh: Sequence[NodeSpec], everyone: Sequence[NodeSpec]) -> None:
        authorized_key = ensure_key(
            self.paths.ssh / "id_ed25519", f"foundation-testbed-{self.paths.testbed_id}"
        )
        hosts = {spec.name: spec.address for spec in everyone}
        on_each(lambda spec: Node(self.paths, spec.name).create(spec, authorized_key, hosts), fresh)
        ensure_host_keys(self.paths, hosts)

    def _start(self, specs: Sequence[NodeSpec]) -> None:
        for spec in specs:
            node = Node(self.paths, spec.name)
            node.mount(spec.images)
            node.start(spec.limits)

    def _await(self, specs: Sequence[NodeSpec], deadline: float, timeout_s: float) -> None:
        """Wait until all nodes answer ssh; raises NodesNotStarted if one exits or the time is up."""
        waiting = {spec.name: spec.address for spec in specs}
        failures: dict[str, str] = {}
        while waiting and time.monotonic() < deadline:
            with ThreadPoolExecutor(max_workers=16) as pool:
                answers = dict(zip(waiting, pool.map(answers_ssh, waiting.values())))
            for name in [name for name, answer in answers.items() if answer]:
                del waiting[name]
            for name in [name for name in waiting if not Node(self.paths, name).running()]:
                failures[name] = f"it exited during boot; last output: {_last_words(Node(self.paths, name))}"
                del waiting[name]
            if failures:
                break
            time.sleep(0.1)
        if failures:
            raise NodesNotStarted(failures, {}, self._keep_consoles(list(failures)))
        if waiting:
            late = {
                name: f"no ssh server answered at {address} within {timeout_s:g} s"
                for name, address in waiting.items()
            }
            raise NodesNotStarted({}, late, self._keep_consoles(list(late)))

    def _keep_consoles(self, names: Sequence[str]) -> dict[str, str]:
        """Copy the console logs of failed nodes to a folder that outlives them; returns the paths."""
        kept = {}
        self.paths.failures.mkdir(parents=True, exist_ok=True)
        for name in names:
            target = self.paths.failures / f"{name}.console.log"
            target.write_text(Node(self.paths, name).console_text(), encoding="utf-8")
            kept[name] = str(target)
        return kept

    def _remove_made(self, standing: set[str], made: Sequence[str]) -> None:
        """Remove what a failed `ensure` created, or the whole lab if it had no nodes before."""
        if not standing:
            self.destroy()
            return
        for name in made:
            Node(self.paths, name).destroy()


def _require_for_twin(specs: Sequence[NodeSpec]) -> None:
    sites = [spec.site for spec in specs if spec.site]
    shortfalls = copy_program.shortfalls() if sites else []
    if any(site.runs_containers for site in sites):
        shortfalls += kernel_modules.shortfalls()
    if shortfalls:
        raise LabError(joined(shortfalls))


def _last_words(node: Node) -> str:
    """Return the last three non-empty lines that the node printed."""
    lines = [line.strip() for line in node.console_text().splitlines() if line.strip()]
    return " | ".join(lines[-3:]) or "none"
