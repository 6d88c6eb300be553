# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base class of every fault type in `module_utils/faults` (docs/dev/adding-a-fault.md)."""

from __future__ import annotations

import functools
import importlib
import pkgutil
import random
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, ClassVar, Optional

from .cluster_view import ClusterView
from .fault_variant import Cell, Variant
from .management import addresses_in
from .mistake import Mistake
from .values import Parameter, text

FAULTS = str(Path(__file__).with_name("faults"))

# The id becomes part of the names of a systemd unit, a folder and an nftables table.
fault_id = text(
    r"[a-z][a-z0-9-]{0,20}", "a lower-case letter, then at most 20 lower-case letters, digits, hyphens"
)


@dataclass(frozen=True)
class Targets:
    """The nodes chosen for a fault, the cluster around them, and the fault's own random generator.

    `conditional`: each chosen node decides by itself, from its system's state, whether and when it acts. No
    other node can take part.
    """

    chosen: Sequence[str]
    cluster: ClusterView
    draw: random.Random
    conditional: bool = False


@dataclass(frozen=True)
class Row:
    """One form of a fault type, with an example of its parameters.

    `refused` maps a provider to the reason why it cannot apply the fault, `needs` to what its nodes need.
    """

    fault: str
    example: str
    refused: Mapping[str, str] = field(default_factory=dict)
    needs: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Context:
    """One fault on this node; `scheduled` is False if its start depends on a state of the system.

    `observe_every_s`: seconds between two calls of `observe`. `in_episode`: the run is part of a search.
    """

    run: str
    fault_id: str
    program: dict[str, Any]
    start_wall_ns: int
    end_wall_ns: int
    scheduled: bool
    observe_every_s: float = 0.25
    in_episode: bool = False


NODE, NETWORK, UNIT, POWER = "node", "network", "unit", "power"

PROGRAM_ERRORS = ("SIGSEGV", "SIGBUS", "SIGILL", "SIGFPE")
"""The signals by which a program dies of its own errors."""
ERRORS_BESIDE_IO = ("SIGSEGV", "SIGILL", "SIGFPE")
"""The same while storage fails: the kernel reports a failed access to a mapped file as SIGBUS."""


class Fault:
    """One fault on one node. Each fault type is a subclass; its methods may block, as they run in threads."""

    # Title and description of its Ansible module.
    title: ClassVar[str] = ""
    about: ClassVar[Sequence[str]] = ()
    # Its parameters, and its rows in the fault catalogue.
    parameters: ClassVar[Mapping[str, Parameter]] = {}
    catalogue: ClassVar[Sequence[Row]] = ()
    # The ways in which a search draws and weakens it.
    variants: ClassVar[Sequence[Variant]] = ()
    # Its columns in the grid of an application.
    cells: ClassVar[Sequence[Cell]] = ()
    # The node's state for the report: partitioned, impaired, down, paused, pressured, damaged.
    node_state: ClassVar[str] = "damaged"
    # Whether its effect survives a reboot of the node.
    survives_reboot: ClassVar[bool] = False
    # Whether a node that boots applies it again before any server starts; needs `lead_s` and `lapses`.
    restored_at_boot: ClassVar[bool] = False
    # After the fault ends, a probe checks that the node has recovered. `probe_needs` is what that probe
    # relies on, `disables` what this fault takes away from the probes of other faults: NODE, NETWORK or UNIT;
    # also POWER if it switches the node off.
    probe_needs: ClassVar[str] = NODE
    disables: ClassVar[Collection[str]] = ()
    # Whether a node that it takes down counts as up from its end, and not only some seconds later.
    restarts_unaided: bool = False
    """Whether `recovered` has seen its units go on waiting for their own restart, in spite of the heal."""
    back_at_once: ClassVar[bool] = False
    # Whether only `revert` ends it: nothing of it expires at the planned end.
    lasts_until_reverted: ClassVar[bool] = False
    # Whether it can start and end only at whole seconds.
    whole_seconds: ClassVar[bool] = False
    # Whether it is more exact at whole seconds of the clock, so that a run with it starts at one.
    prefers_whole_seconds: ClassVar[bool] = False
    # Whether its jitter is drawn in whole seconds if all of its times are whole seconds.
    whole_jitter: ClassVar[bool] = False
    # Whether it changes the node's clock, so that the times in its logs cannot be trusted.
    sets_clock: ClassVar[bool] = False
    # Whether it makes its node wait for a CPU or the disk, and may keep the disk of the whole machine busy.
    slows_node: ClassVar[bool] = False
    # Whether it is proved without an effect if another fault can explain that the system refused it.
    may_be_refused: ClassVar[bool] = False

    # Seconds before its start that `prepare` needs on a busy node.
    prepare_s: ClassVar[float] = 0.0

    # Whether the node applies the fault itself; otherwise its provider does.
    on_node: ClassVar[bool] = True

    def __init__(self, context: Context):
        self.context = context
        self.program = context.program

    @classmethod
    def variants_for(cls, cluster: ClusterView, system: str) -> Sequence[Variant]:
        """Return the `variants` for a search of a system."""
        return cls.variants

    @classmethod
    def cells_for(cls, cluster: ClusterView, system: str) -> Sequence[Cell]:
        """Return the `cells` for the grid of a system. Only their levels and their words may differ."""
        return cls.cells

    @staticmethod
    def resolve(params: dict[str, Any], cluster: ClusterView, system: str = "") -> dict[str, Any]:
        """Return the parameters with whatever the cluster adds to them; raises ValueError."""
        return params

    @staticmethod
    def takes_turns(params: Mapping[str, Any]) -> bool:
        """Whether the nodes get the fault one after the other, each for an equal part of its length."""
        return False

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake | str]:
        """Check parsed parameters against each other; a text reads `key: given ...; allowed: ...`."""
        return ()

    @staticmethod
    def names_nodes(params: Mapping[str, Any]) -> Optional[str]:
        """Return the parameter that already names the nodes, if any; `nodes` must not be given with it."""
        return None

    @staticmethod
    def divides_nodes(params: Mapping[str, Any]) -> bool:
        """Whether it divides its nodes among each other, so that a search must not give it just one."""
        return False

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Whether it takes a node out of service, or destroys its data.

        The nodes of such a fault must be given, and at most `max_down` nodes may be down at once.
        """
        return False

    @staticmethod
    def damage_may_last(params: Mapping[str, Any]) -> bool:
        """Whether a node that it takes down may stay down after the fault ends."""
        return False

    @classmethod
    def may_take_down(cls) -> bool:
        """Whether this fault type can take nodes down."""
        return cls.takes_down is not Fault.takes_down

    @staticmethod
    def excuses_log_errors(params: Mapping[str, Any]) -> bool:
        """Whether a correct system may panic because of it; the judge then ignores errors in its log."""
        return False

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Whether a correct server in this unit may crash or exit because of a node's part of the fault."""
        return False

    @staticmethod
    def inexcusable_signals(program: Mapping[str, Any]) -> Collection[str]:
        """Return the signals that are a crash in spite of `excuses_exit`."""
        return PROGRAM_ERRORS

    @staticmethod
    def disturbs(params: Mapping[str, Any]) -> bool:
        """Whether the fault can explain that a system refuses an operator's action."""
        return True

    @staticmethod
    def acts_throughout(params: Mapping[str, Any]) -> bool:
        """Whether it keeps acting until its end, unlike a single kill, after which the node is on its own."""
        return True

    @staticmethod
    def crashes(params: Mapping[str, Any]) -> bool:
        """Whether it kills processes once, and leaves their restart to the node."""
        return False

    @staticmethod
    def corrupts_data(params: Mapping[str, Any]) -> bool:
        """Whether it damages stored data on purpose; a correct server may then refuse to start."""
        return False

    @classmethod
    def needs_reset(cls, params: Mapping[str, Any]) -> bool:
        """Whether a search must reset the system after this fault."""
        return cls.corrupts_data(params)

    @staticmethod
    def boots(params: Mapping[str, Any]) -> bool:
        """Whether it reboots its nodes, which ends other faults there early."""
        return False

    @classmethod
    def node_becomes(cls, params: Mapping[str, Any]) -> str:
        """Return the `node_state` for these parameters."""
        return cls.node_state

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Return what happened, such as "n1 and n2 were cut off"; `were` is "was" for one node."""
        return f"{nodes} {were} disturbed"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each host's part of the plan, as plain JSON. Pure.

        Raises a Mistake, or a ValueError with `key: given ...; allowed: ...`.
        """
        return dict.fromkeys(targets.chosen, params)

    @staticmethod
    def cuts_off(program: dict[str, Any]) -> Iterable[tuple[str, str]]:
        """Return name and address of each host that it may cut off; by default all addresses in `program`."""
        return addresses_in(program)

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Return the reasons why this node cannot apply the fault; called before a run, changes nothing."""
        return []

    @property
    def lead_s(self) -> float:
        """Seconds before the start at which it is applied; above 0, the kernel starts the effect on time."""
        return 0.0

    @property
    def lapses(self) -> bool:
        """Whether the effect ends by itself at the planned time."""
        return False

    @property
    def asks_ahead(self) -> bool:
        """Whether `undo` and the last `evidence` are slow, but may come just before the start and the end."""
        return False

    @property
    def feels(self) -> bool:
        """Whether this node can detect when an effect starts or ends by itself."""
        return False

    @property
    def evidence_kind(self) -> str:
        """How the judge combines `effective` over all evidence of the fault.

        - `seen`: whether the effect has been observed so far; one positive entry is enough.
        - `sum`: whether everything measured so far is as requested; the last entry counts, as it covers the
          longest time.
        - `level`: whether the effect is there right now; most entries must be positive.
        - `count`: as `seen`, for an effect that is complete at once and counted by the kernel. It is observed
          right after the start, and its counters prove it if it is too short for any other evidence.
        """
        return "seen"

    def felt(self) -> bool:
        """Whether the node detects the effect right now; called in a tight loop, so it must not block."""
        raise NotImplementedError

    def undo(self) -> dict[str, Any]:
        """Return what `revert` needs, as plain JSON; `trace` names the fault. Journalled before `apply`."""
        raise NotImplementedError

    def prepare(self) -> None:
        """Do the slow part of `apply` ahead. That must have no effect, and must end with the agent."""

    def discard(self) -> None:
        """Free what `prepare` has taken; called last, also if the fault was never applied."""

    def rescheduled(self, context: Context) -> Fault:
        """Return the same fault with the times of a new context, and with what `prepare` has taken."""
        return type(self)(context)

    def apply(self) -> None:
        """Apply the fault; raises if it cannot."""
        raise NotImplementedError

    def observe(self) -> None:
        """Take one sample for `evidence`; called every `observe_every_s` seconds during the fault."""

    def evidence(self) -> dict[str, Any]:
        """Return `present` (in place right now), `effective` (see `evidence_kind`) and measurements.

        `missed` may say why the system gave the fault no chance to act; a `note` is shown with the verdict.
        """
        raise NotImplementedError

    @staticmethod
    def revert(undo: dict[str, Any]) -> Optional[list[str]]:
        """Revert one fault; does nothing if there is nothing to revert. Raises if it cannot.

        It may return the units that only went down with the fault's own, and that it had to start.
        """
        raise NotImplementedError

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return an undo record for every trace of this fault type on the node, whichever run left it."""
        return []

    def traces(self) -> list[str]:
        """Return what is left of this fault on this node."""
        own = self.undo()["trace"]
        return [undo["trace"] for undo in self.leftovers() if undo["trace"] == own]

    async def recovered(self) -> bool:
        """Whether the node has recovered after the revert; runs in the agent's event loop."""
        return True


class FailingStorage(Fault):
    """A fault under which writes may fail or take very long."""

    @staticmethod
    def inexcusable_signals(program: Mapping[str, Any]) -> Collection[str]:
        """Return the signals that no failing write explains."""
        return ERRORS_BESIDE_IO

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Return True: a server may give up if it cannot write, or if its data is damaged."""
        return True

    @staticmethod
    def excuses_log_errors(params: Mapping[str, Any]) -> bool:
        """Return True: writes may fail."""
        return True


def fault_kinds() -> list[str]:
    """Return all fault types: the modules in `module_utils/faults`."""
    return sorted(_kinds_in(FAULTS))


@functools.cache
def _kinds_in(folder: str) -> frozenset[str]:
    return frozenset(info.name for info in pkgutil.iter_modules([folder]) if not info.name.startswith("_"))


def fault_class(kind: str) -> type[Fault]:
    """Return the class of a fault type: `FAULT` of its module in `module_utils/faults`."""
    fault: type[Fault] = importlib.import_module(f"{__package__}.faults.{kind}").FAULT
    return fault
