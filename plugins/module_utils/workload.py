# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base class of all workloads, in `module_utils/workloads` and `roles/<system>/workloads`.

See docs/reference/workloads.md.
Workloads also run on the observers, so import what only the controller has inside
`checkers`.
"""

from __future__ import annotations

import functools
import importlib
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any, ClassVar, NamedTuple, Optional

from .values import not_allowed, quoted

COLLECTION = str(__package__).rsplit(".", 2)[0]
GENERAL = Path(__file__).with_name("workloads")
ROLES = Path(__file__).parents[2] / "roles"
ADDED_ROLES: dict[str, Path] = {}
"""Roles of other projects that this process uses, by the name of their system."""
CONVERGE, OVERDUE = "converge", "overdue"
"""Phases of final reads on every node: while they may still catch up, and once after the time is up."""
REWRITE = "rewrite"
"""The phase of the writes that test, after the faults and the final read, whether old keys still take any."""
EVENTUAL = "eventual"
"""The promise under which an acknowledged write may take any time to show."""
LOSSES = ("one lost write", "a loss of 5 ms", "a loss of 50 ms", "a loss of 500 ms")
REPEATED_WRITE = "a repeated write"


class Promise(NamedTuple):
    """What a system may promise for a workload; a scenario chooses one with `workload.promise`."""

    about: str
    forbids: Optional[Sequence[str]] = None
    """The violations to plant after a pass (`checkers/planting.py`); all if None."""
    planted_in: Optional[str] = None
    """The only operation with which a planted violation may start."""
    converges: bool = False
    """Whether every node is read at the end until they agree."""


class Refusal(str):
    """The error of an operation that a healthy system refuses, and the value that it returns, if any."""

    value: Any

    def __new__(cls, error: str, value: Any = None) -> Refusal:
        """Create a refusal."""
        refusal = super().__new__(cls, error)
        refusal.value = value
        return refusal


class Workload:
    """The operations that clients send, the final reads, and how the history is checked.

    `first` and `step` give each load generator its own sequence of values that are unique in the run.
    """

    mix: ClassVar[Mapping[str, float]]
    """Its operations and their default shares."""
    mix_for_losses: ClassVar[Mapping[str, float]] = {}
    """A mix that shows lost writes, if unanswered operations of the default one would excuse them."""
    read_only: ClassVar[frozenset[str]]
    """Operations that change nothing: without an answer they count as failed, not as unknown."""
    returns_value: ClassVar[frozenset[str]]
    """Operations that return a value, which replaces the one sent in the history."""
    returns_plain: ClassVar[frozenset[str]] = frozenset()
    """Those of them whose value is never a list of objects. It does not hold for subclasses."""
    refusals: ClassVar[frozenset[str]] = frozenset()
    """Errors that a healthy system returns, such as a failed comparison or a name that is taken."""
    final_read: ClassVar[str] = "read"
    """The operation that reads a key at the end."""
    drains: ClassVar[bool] = False
    """Whether final reads remove what they return: they are repeated without a pause until `is_read`."""
    criteria: ClassVar[Mapping[str, str]]
    """Its success criteria, each with a sentence on what it counts."""
    model: ClassVar[Any] = None
    """The model of a key (`model.py`), if linearizability is the only criterion."""
    initial: ClassVar[Any] = None
    """What a key holds before the first operation, for `serve`."""
    ignores: ClassVar[frozenset[str]] = frozenset()
    """Keys of a scenario's `workload` that have no effect on it; a scenario that sets one gets a warning."""
    promises: ClassVar[Mapping[str, Promise]] = {}
    """The promises that its checks know, by name; the first one is the default."""
    promise: ClassVar[Optional[str]] = None
    """The promise that the scenario names, if any; `promising` sets it."""
    can_be_chained: ClassVar[bool] = False
    """Whether it works on a system that holds other keys from earlier episodes. It is not inherited."""
    can_be_revisited: ClassVar[bool] = False
    """Whether its keys can be compared with `has_converged` after the faults, and take the writes of
    `rewrite` after the final read, which is then repeated. It is not inherited."""
    retention: ClassVar[Any] = None
    """What a key must still hold in later episodes (`retention.py`); with None, it is not read again."""
    _request_fields: ClassVar[Sequence[str]] = ()
    """If answers repeat their requests, the fields that were sent."""

    def __init_subclass__(cls) -> None:
        """Keep a subclass with checks of its own from inheriting promises that they would ignore."""
        super().__init_subclass__()
        if not vars(cls).keys() & {"can_be_chained", "promise"}:
            cls.can_be_chained = False
        if not vars(cls).keys() & {"can_be_revisited", "promise"}:
            cls.can_be_revisited = False
        if "promises" not in vars(cls) and vars(cls).keys() & {"checkers", "model"}:
            cls.promises = {}

    def __init__(self, first: int, step: int) -> None:
        self._first, self._step = first, step
        self.keys: dict[str, None] = {}

    def unique(self, number: int) -> int:
        """Return a unique value for the operation with this number."""
        return self._first + (number + 1) * self._step

    def start(self, keys: int) -> None:
        """Prepare for the first operation; the scenario wants this number of keys."""

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Return the operation to send for a scheduled one, and its value."""
        raise NotImplementedError

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Return the operation to send, its key and its value; override it to replace the scheduled key."""
        f, value = self.prepare(number, f, key, client)
        return f, key, value

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Learn from a completed operation what to send next."""

    def final_reads(self) -> list[tuple[str, ...]]:
        """Return the final reads: operation, key and, where it matters, client group."""
        return [(self.final_read, key) for key in self.keys]

    def prepare_final(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Return the operation to send for a final read, and its value."""
        return f, None

    def is_read(self, f: str, key: str, client: str) -> bool:
        """Whether an answered final read is complete, so that it need not be repeated."""
        return True

    def _reads_on_at_once(self, key: str) -> bool:
        """Whether an answered final read that is not complete is repeated without a pause."""
        return self.drains

    def has_converged(self, key: str, values: Sequence[Any]) -> bool:
        """Whether the nodes have caught up, given what each one returned for a key."""
        return all(value == values[0] for value in values)

    def probe_write(self, number: int) -> Any:
        """Return an operation and its value that change a new key, to probe writes after the faults.

        With None, the recovery of writes is not checked, and nodes are not read one by one.
        """
        return None

    def rewrite(self, number: int, key: str) -> Any:
        """Return an operation and its value that change a key of the load, or None to leave that key alone.

        It is part of the history, and a healthy system must not keep refusing it. It may never be sent.
        """
        return self.probe_write(number)

    def can_be_probed(self) -> bool:
        """Whether a final read can be sent to any node at any time, without changing anything."""
        return self.probe_write(0) is not None and self.final_read in self.returns_value and not self.drains

    def must_catch_up(self) -> bool:
        """Whether the promise demands that a node which serves reads shows a new write in the end."""
        return self.promise in (None, *list(self.promises)[:1]) or self.terms().converges

    @classmethod
    def promising(cls, promise: Optional[str]) -> type[Workload]:
        """Return the workload with one of its promises, or itself for None; raises LookupError."""
        if promise is None:
            return cls
        if not cls.promises:
            raise LookupError(
                f"given {quoted(promise)}; allowed: none, as this workload has no choice of promises"
            )
        if promise not in cls.promises:
            raise LookupError(not_allowed(promise, cls.promises))
        return type(cls.__name__, (cls,), {"promise": promise})

    @classmethod
    def terms(cls) -> Promise:
        """Return what the chosen promise means."""
        return cls.promises.get(cls.promise or "", Promise("the default"))

    @classmethod
    def forbids_losses(cls) -> bool:
        """Whether the chosen promise demands that an acknowledged write is kept."""
        forbids = cls.terms().forbids
        return forbids is None or LOSSES[0] in forbids

    @classmethod
    def answers(cls, outcome: str, error: Optional[str]) -> bool:
        """Whether the system answered: the operation succeeded or was refused."""
        return outcome == "ok" or (outcome == "fail" and error in cls.refusals)

    @classmethod
    def checkers(cls) -> dict[str, Callable[..., Any]]:
        """Return the function that checks a history for each of `criteria`; called on the controller only.

        If empty, the only criterion is that the history is linearizable with `model`.
        """
        return {}

    @classmethod
    def _own_planter(cls) -> Any:
        """Return the class that plants violations without `serve`, if any; called on the controller only."""
        return None

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Return what a key holds after an operation, and the right answer: a value or a `Refusal`.

        It must not modify `state`. It is optional, and lets the judge measure what a pass proves.
        """
        raise NotImplementedError


def workload_class(name: str, system: str) -> type[Workload]:
    """Return a workload of this system, else a general one, else another system's; raises LookupError."""
    own, *others = (f"{COLLECTION}.roles.{role}.workloads" for role in (system, *role_folders()))
    for package in (own, f"{__package__}.workloads", *others):
        module = f"{package}.{name}"
        try:
            workload: type[Workload] = importlib.import_module(module).WORKLOAD
            return workload
        except ModuleNotFoundError as error:
            if not module.startswith(error.name or " "):  # it exists, but one of its imports does not
                raise
    raise LookupError(f"there is no workload {name!r} for {system}")


def checks_of(name: str) -> ModuleType:
    """Return the checks of a general workload, which only the controller has."""
    return importlib.import_module(f"{COLLECTION}.plugins.plugin_utils.checkers.workloads.{name}")


def add_role(system: str, folder: Path) -> None:
    """Make a role of another project importable like one of this collection, as it is on the nodes."""
    if folder.resolve() == ADDED_ROLES.get(system, ROLES / system).resolve():
        return
    package = ModuleType(f"{COLLECTION}.roles.{system}")
    package.__path__ = [str(folder)]
    for name in [name for name in sys.modules if name.startswith(f"{package.__name__}.")]:
        del sys.modules[name]
    sys.modules[package.__name__], ADDED_ROLES[system] = package, folder


def role_folders() -> dict[str, Path]:
    """Return the roles of this collection and the added ones, by name."""
    return {**{folder.name: folder for folder in sorted(ROLES.resolve().iterdir())}, **ADDED_ROLES}


def all_workloads() -> dict[str, type[Workload]]:
    """Return the general workloads and those of all systems by name."""
    return _workloads(*ADDED_ROLES.values())


@functools.cache
def _workloads(*_added: Path) -> dict[str, type[Workload]]:
    folders = {"_": GENERAL, **{system: role / "workloads" for system, role in role_folders().items()}}
    return {
        path.stem: workload_class(path.stem, system)
        for system, folder in folders.items()
        for path in sorted(folder.glob("[a-z]*.py"))
    }
