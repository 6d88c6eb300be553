# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name service: make the names of other hosts resolve to nothing, or to the wrong node.

A generated hosts file is bind-mounted from memory over /etc/hosts, and a resolver without a live server over
/etc/resolv.conf. Nothing on the disk changes, and a reboot ends the fault. All faults of this type on a node
share the two mounts: the hosts file is generated from all active faults, and the last one to end removes the
mounts.
"""

from __future__ import annotations

import asyncio
import ipaddress
import os
import re
import socket
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar, Optional

from ..fault import UNIT, Context, Fault, Row, Targets
from ..fault_variant import Variant
from ..mistake import Mistake
from ..oci import inside
from ..oci.installed import main_process
from ..values import Parameter, choice, flag, many, name, not_among
from ..waiting import wait_until
from . import _containers, _hosts_files, _lookups, _service_names

NSSWITCH = Path("/etc/nsswitch.conf")
# How many names are looked up to see the effect.
WATCHED = 3
# Seconds for the lookups before the fault, which must not delay its start.
BEFORE_S = 0.4
# Seconds after the end within which names must resolve as before.
RECOVERY_S = 5.0


def sources(nsswitch: str) -> list[str]:
    """Return where this node looks up hosts, in order; glibc's default if nsswitch.conf does not say."""
    for line in nsswitch.splitlines():
        key, _, value = line.partition("#")[0].partition(":")
        if key.strip() == "hosts":
            return re.sub(r"\[[^]]*\]", "", value).split()
    return ["dns", "files"]


def _nsswitch() -> str:
    return NSSWITCH.read_bytes().decode(errors="replace") if NSSWITCH.is_file() else ""


def draw_wrong(
    names: Sequence[str], targets: Targets, addresses: Mapping[str, str]
) -> dict[str, Optional[str]]:
    """Draw for each name the address of another node; raises ValueError if there is none."""
    wrong: dict[str, Optional[str]] = {}
    holders = _service_names.holders(targets.cluster)
    for one in names:
        right = {addresses.get(each) for each in holders.get(one, [one])}
        others = [address for address in targets.cluster.nodes.values() if address not in right]
        if not others:
            raise Mistake(
                "to", f"is required but missing: there is no other node that {one!r} could resolve to"
            )
        wrong[one] = targets.draw.choice(others)
    return wrong


class NameService(Fault):
    """Names that resolve wrongly on this node; `program` holds `names` (address or null each) and `dns`."""

    title: ClassVar[str] = "Make the names of other hosts resolve to nothing, or to the wrong node"
    about: ClassVar[Sequence[str]] = (
        "Covers C(/etc/hosts), and with O(dns=true) also C(/etc/resolv.conf), with bind mounts from memory. "
        "Nothing on the disk changes.",
        "Each host gets its own wrong answers; its own name stays correct.",
    )
    node_state: ClassVar[str] = "impaired"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(
            choice("nothing", "wrong"),
            "With `nothing`, the names are not found. With `wrong`, they resolve to another node.",
            required=True,
            phrase="{}",
        ),
        "names": Parameter(
            many(name), "The names of nodes or observers, or any name with a domain. Default: all other nodes"
        ),
        "to": Parameter(
            name,
            "Only for `wrong`: the node or IPv4 address that the names resolve to. Default: drawn from the "
            "seed",
        ),
        "dns": Parameter(flag, "Also cuts off DNS, for all names.", False),
    }
    disables: ClassVar[Collection[str]] = (UNIT,)
    variants: ClassVar[Sequence[Variant]] = (
        Variant("no-names", "{nodes} unable to resolve names", [{"action": "nothing"}], shortest_s=2),
    )
    catalogue: ClassVar[Sequence[Row]] = (
        Row("name service: names resolve to nothing", "action: nothing, names: [n2]"),
        Row("name service: names resolve to the wrong node", "action: wrong, to: n3"),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.trace = _hosts_files.TRACE_PREFIX + re.sub(
            r"[^a-z0-9_]", "_", f"{context.run}_{context.fault_id}".lower()
        )
        self.answers: dict[str, Optional[str]] = dict(self.program["names"])
        self.watched = sorted(self.answers)[:WATCHED]
        self.before: Optional[_lookups.Answers] = None
        self.running: Optional[_lookups.Lookups] = None
        self.last: _lookups.Answers = {}
        self.counts = {"asked": 0, "as_told": 0, "changed": 0, "otherwise": 0, "slow": 0}

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that `to` is given only for wrong answers, and that localhost is not affected."""
        if "to" in params and params["action"] == "nothing":
            yield Mistake("to", given="for 'nothing'", allowed="only with wrong")
        for one in params.get("names", []):
            if one.lower().startswith("localhost"):
                yield Mistake(
                    "names", given=repr(one), allowed="names of other hosts, as every system needs this name"
                )

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        if params["action"] == "wrong":
            return f"{nodes} resolved names to wrong addresses"
        return f"{nodes} could not resolve names"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's wrong answers, without one for its own name; raises ValueError."""
        addresses = {**targets.cluster.nodes, **targets.cluster.observers}
        holders = _service_names.holders(targets.cluster)
        addresses |= {alias: addresses[nodes[-1]] for alias, nodes in holders.items()}
        given = _service_names.with_aliases(params.get("names", targets.cluster.nodes), targets.cluster)
        for one in given:
            if one not in addresses and "." not in one:
                raise not_among("names", one, addresses, advice="or a name with a domain")
        to = _address(params["to"], addresses) if "to" in params else None
        programs = {}
        for node in targets.chosen:
            own = (node, *(alias for alias in holders if node in holders[alias]))
            names = [one for one in given if one not in own and (to is None or addresses.get(one) != to)]
            answers: Mapping[str, Optional[str]] = dict.fromkeys(names, to)
            if params["action"] == "wrong" and to is None:
                answers = draw_wrong(names, targets, addresses)
            if answers:
                programs[node] = {"names": dict(answers), "dns": params["dns"]}
                if more := _service_names.in_container(node, answers, targets.cluster):
                    programs[node]["in_container"] = more
        if not programs:
            raise Mistake("names", "no name would resolve differently than before", allowed="other names")
        return programs

    @staticmethod
    def cuts_off(program: dict[str, Any]) -> Iterable[tuple[str, str]]:
        """Return nothing: the controller connects by address, so wrong names cannot cut it off."""
        return ()

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that this node looks up hosts in the files to be covered, and may mount over them."""
        reasons = []
        if os.geteuid() != 0:
            reasons.append("mounting needs root")
        if not _hosts_files.HOSTS.is_file():
            reasons.append(f"there is no {_hosts_files.HOSTS} to cover")
        if main_process() and not inside.sees(_hosts_files.HOSTS):
            reasons.append(f"{_hosts_files.HOSTS} was replaced since the container started; restart that")
        looked = sources(inside.inside(_nsswitch) or _nsswitch())
        if "files" not in looked:
            reasons.append(f"{NSSWITCH} does not look up hosts in files, but in {', '.join(looked)}")
        if program["dns"] and not _hosts_files.RESOLVER.is_file():
            reasons.append(
                f"there is no {_hosts_files.RESOLVER} to cover, so this node has no DNS server to cut off"
            )
        own = {socket.gethostname().lower(), socket.gethostname().split(".")[0].lower()}
        mine = sorted(own & {one.lower() for one in program["names"]})
        return reasons + _containers.with_own_names() + [f"{one} is this node's own name" for one in mine]

    def undo(self) -> dict[str, Any]:
        """Return the trace; the first call also looks up the names, to compare them with later answers."""
        if self.before is None:
            busy = {one for record in _hosts_files.records() for one in record["names"]}
            looked_up = _lookups.look_up((one for one in self.watched if one not in busy), BEFORE_S)
            before = _lookups.resolved_before(self.watched, looked_up, _hosts_files.base())
            self.before = {one: before[one] for one in before if before[one] is not None or one not in busy}
        return {"trace": self.trace}

    def apply(self) -> None:
        """Record the fault and update the mounted files; raises RuntimeError."""
        with _hosts_files.ACTIVE.alone():
            record = {
                "trace": self.trace,
                "names": {**self.answers, **self.program.get("in_container", {})},
                "dns": self.program["dns"],
                "since_ns": time.monotonic_ns(),
            }
            _hosts_files.ACTIVE.add(self.trace, record)
            _hosts_files.bring_about()

    def observe(self) -> None:
        """Start lookups in new processes, or count their answers once they are done."""
        if self.running is None:
            self.running = _lookups.Lookups(self.watched)
        else:
            self._count()

    def _count(self) -> None:
        """Count the answers of the current lookups, if they are done."""
        if self.running is None or not self.running.done():
            return
        self.last, self.running = self.running.answers(), None
        is_felt = inside.sees(_hosts_files.HOSTS)
        for one, addresses in self.last.items():
            self.counts["asked"] += 1
            self.counts[self._outcome(one, addresses)] += 1
            self.counts["changed"] += is_felt and self._changed(one, addresses)

    def _outcome(self, one: str, addresses: Optional[list[str]]) -> str:
        """Classify an answer. Without DNS, a lookup that times out counts as one without an address."""
        if addresses is None and not self.program["dns"]:
            return "slow"
        return "as_told" if (addresses or []) == self._expected(one) else "otherwise"

    def _changed(self, one: str, addresses: Optional[list[str]]) -> bool:
        """Whether a name resolves as planned, and is known to have resolved differently before."""
        before = (self.before or {}).get(one)
        return (
            before is not None
            and not _lookups.same(before, self._expected(one))
            and self._outcome(one, addresses) == "as_told"
        )

    def _expected(self, one: str) -> list[str]:
        address = self.answers[one]
        return [] if address is None else [address]

    def evidence(self) -> dict[str, Any]:
        """Return whether the mounted files are in effect, and the results of the lookups."""
        self._count()
        return {
            "present": _hosts_files.in_effect(self.trace, self.program["dns"]),
            "effective": self.counts["changed"] > 0,
            "lookups": dict(self.counts),
            "answers": {"before": self.before or {}, "during": self.last},
        }

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Remove one fault's answers; the last fault also removes the mounts. Raises RuntimeError."""
        with _hosts_files.ACTIVE.alone():
            _hosts_files.ACTIVE.remove(undo["trace"])
            _hosts_files.bring_about()

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return an undo record for every active fault, or for mounts without any record."""
        return [{"trace": trace} for trace in _hosts_files.traces()]

    def traces(self) -> list[str]:
        """Return what is left of this fault: its record, or mounts without any record."""
        return [trace for trace in _hosts_files.traces() if trace in (self.trace, _hosts_files.MOUNT_TRACE)]

    async def recovered(self) -> bool:
        """Whether names resolve as before, except those that another fault changes."""
        if self.running is not None:
            await asyncio.to_thread(self.running.answers)
        return bool(await asyncio.to_thread(wait_until, self._resolves_as_before, RECOVERY_S, 0.1))

    def _resolves_as_before(self) -> bool:
        busy = {one for record in _hosts_files.records() for one in record["names"]}
        wanted = {one: addresses for one, addresses in (self.before or {}).items() if one not in busy}
        return _lookups.as_before(wanted, _lookups.look_up(wanted))


def _address(to: str, addresses: Mapping[str, str]) -> str:
    if to in addresses:
        return addresses[to]
    try:
        return str(ipaddress.ip_address(to))
    except ValueError:
        raise not_among("to", to, addresses, advice="or an address") from None


FAULT = NameService
