# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Storage: make a path read-only, truncate a file, or flip bits of a file.

Files are damaged in place after a durable backup, and restored in place. A path becomes read-only through a
bind mount on itself. A unit can be stopped meanwhile, so that it starts on the changed storage.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Optional

from ..cluster_view import ClusterView
from ..fault import ERRORS_BESIDE_IO, UNIT, Context, FailingStorage, Row, Targets
from ..fault_variant import Variant, levels
from ..linux import mounts, service_units
from ..linux.files import lock_folder
from ..mistake import Mistake
from ..oci.installed import path_inside
from ..values import Parameter, choice, described, parse_bytes, text, whole
from ..waiting import wait_until
from . import _containers, _file_damage, _process_markers, _process_words, _read_only

TRACE_PREFIX = "foundation_testbed_storage_"
# Instead of a file: one of the data, drawn from the seed.
RANDOM = "random"
# Seconds within which a unit that ran before must run again.
RECOVERY_S = 15.0
# One folder per unit, locked from the stop of the unit until it is started again.
UNITS = Path("/run/foundation-testbed/storage-units")

# Folders of the operating system and the testbed. Faults may touch neither their contents nor their parents.
KEPT = (
    *("/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/proc", "/root", "/run"),
    *("/sbin", "/sys", "/usr", "/var/lib/dpkg", "/var/lib/foundation-testbed", "/var/lib/systemd"),
)
# Required parameters of each action, one of each group, and all parameters that it allows.
NEEDS: Mapping[str, Sequence[Sequence[str]]] = {
    "read_only": [["path"]],
    "truncate": [["file"], ["size", "bytes"]],
    "bit_flip": [["file"]],
}
MAY: Mapping[str, Sequence[str]] = {
    "read_only": ["path", "unit"],
    "truncate": ["file", "size", "bytes", "restore", "unit"],
    "bit_flip": ["file", "bits", "unit"],
}
# Common names of storage faults, and the fault type that provides each.
NOT_HERE = {
    "slow": "use the fault disk with action: slow",
    "errors": "use the fault disk with action: fail",
    "lost_writes": "use the fault power with action: crash, lose_unsynced: true",
}


def kept_by(path: str) -> Optional[str]:
    """Return the protected folder that a path is in or contains, None if there is none. Pure."""
    own = f"{path.rstrip('/')}/"
    return next((kept for kept in KEPT if own.startswith(f"{kept}/") or f"{kept}/".startswith(own)), None)


@described({"title": "absolute path"})
def absolute(value: object) -> str:
    """Return an absolute path or pattern; raises ValueError unless it is normalized."""
    path: str = text(r"/[^\x00-\x1f]*", "an absolute path")(value)
    if os.path.normpath(path) != path or path.startswith("//"):
        raise Mistake(given=repr(path), allowed="an absolute path without //, . or ..")
    return path


@described({"title": "absolute path or `random`"})
def _file(value: object) -> str:
    return RANDOM if value == RANDOM else absolute(value)


class Storage(FailingStorage):
    """One change of a node's storage.

    `program` holds `action`, `unit`, and the action's own parameters: `path`, or `file` with `size` or
    `bytes` and `restore`, or `file` with `bits` and `seed`.

    Excuses: An exit of any unit, also by SIGBUS, and errors in the log. With `truncate` or `bit_flip`, that
    holds for any signal and for the rest of the run.
    """

    title: ClassVar[str] = "Make a path read-only, truncate a file, or flip bits of a file"
    about: ClassVar[Sequence[str]] = (
        "Files are backed up durably, damaged in place, and restored in place. A path becomes read-only "
        "through a bind mount on itself.",
        "Paths that the node or the testbed needs, such as C(/etc) and C(/usr), are refused.",
        "C(slow), C(errors) and C(lost_writes) are refused; the message names the fault that does each.",
    )
    survives_reboot: ClassVar[bool] = True
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(
            choice("read_only", "truncate", "bit_flip", *NOT_HERE),
            "What to do. `slow`, `errors` and `lost_writes` are refused: use the faults `disk` and "
            "`power` for those.",
            required=True,
            phrase="{}",
        ),
        "path": Parameter(absolute, "The folder or file to make read-only. Required for `read_only`"),
        "file": Parameter(
            _file,
            "The file, or a pattern that matches exactly one. For `bit_flip`, `random` draws a file in a "
            "role's `data_paths` from the seed. The node's only unit is then restarted, and the node counts "
            "as down for the rest of the run. Required for `truncate` and `bit_flip`",
        ),
        "size": Parameter(
            parse_bytes,
            "How much of the file to keep, such as `0` or `4K`. Required for `truncate` without `bytes`",
        ),
        "bytes": Parameter(parse_bytes, "Instead of `size`: how much to cut off the end of the file."),
        "bits": Parameter(
            whole(1, 4096),
            "Only for `bit_flip`: the number of bits. Each node draws its own from the seed. Default: `1`",
        ),
        "restore": Parameter(
            choice("always", "unwritten"),
            "Only for `truncate`: whether to restore the old content always, or only if the file was not "
            "written to since. Default: `always`",
        ),
        "unit": Parameter(
            _process_words.unit,
            "A service to stop before the change and to start after it, and again for the revert. Not ssh, "
            "dbus, `systemd-*` or the testbed's own.",
        ),
    }
    probe_needs: ClassVar[str] = UNIT
    disables: ClassVar[Collection[str]] = (UNIT,)
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "damage", "{nodes} restarted with {bits} flipped bits in a file",
            levels("bits", 4, 128, 4096, action="bit_flip", file=RANDOM), "kill", shortest_s=6,
            hidden_by=[UNIT], fewest_members=3,
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("storage: a path becomes read-only", "action: read_only, path: /var/lib/etcd, nodes: [n1]"),
        Row(
            "storage: a file is truncated",
            "action: truncate, file: /var/lib/etcd/testbed/member/wal/*.wal, bytes: 64K, nodes: [n1]",
        ),
        Row(
            "storage: bits of a file are flipped",
            "action: bit_flip, file: /var/lib/etcd/testbed/member/snap/db, bits: 32, nodes: [n1]",
        ),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        name = re.sub(r"[^a-z0-9_]", "_", f"{context.run}_{context.fault_id}".lower())
        self.trace = TRACE_PREFIX + name
        self.action: str = self.program["action"]
        self.unit: Optional[str] = self.program.get("unit")
        self.unit_was_up = False
        self._undo: Optional[dict[str, Any]] = None
        self.counts = {"looked": 0, "seen": 0}
        self.refused_unit = 0
        self.started_on_damage = False

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check the parameters of the action."""
        action = params["action"]
        if action in NOT_HERE:
            yield Mistake(
                "action", given=repr(action), allowed=f"{', '.join(sorted(NEEDS))}; {NOT_HERE[action]}"
            )
            return
        if params.get("file") == RANDOM and action == "truncate":
            yield Mistake("file", given="'random' for truncate", allowed="an absolute path")
        for group in NEEDS[action]:
            given = [key for key in group if key in params]
            if len(given) != 1:
                yield Mistake(
                    group[0], given=f"{len(given)} of {' and '.join(group)} for {action}", allowed="one"
                )
        for key in params:
            if key != "action" and key not in MAY[action]:
                yield Mistake(key, given=f"for {action}", allowed=", ".join(MAY[action]))

    @staticmethod
    def inexcusable_signals(program: Mapping[str, Any]) -> Collection[str]:
        """Return no signal for damaged data: a server that trusts its own files may fail in any way."""
        return ERRORS_BESIDE_IO if program["action"] == "read_only" else ()

    @staticmethod
    def corrupts_data(params: Mapping[str, Any]) -> bool:
        """Return whether a file is truncated or has its bits flipped."""
        return bool(params["action"] != "read_only")

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return True: the fault destroys data, or keeps the node from writing any."""
        return True

    @staticmethod
    def damage_may_last(params: Mapping[str, Any]) -> bool:
        """Return whether a file stays damaged if it was written to meanwhile (`restore: unwritten`).

        A server that was restarted on a random file may have copied the damage, or dropped the data.
        """
        return params.get("restore") == "unwritten" or params.get("file") == RANDOM

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        effect = "read-only" if params["action"] == "read_only" else "damaged"
        return f"data of {nodes} was {effect}"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; bit flips get a seed for each. Raises ValueError."""
        key, programs = "path" if "path" in params else "file", {}
        for name in targets.chosen:
            container = targets.cluster.containers.get(name)
            units = [params["unit"]] if "unit" in params else []
            targets.cluster.require_units(name, units)
            drawn = _from_data(targets.cluster, name, units) if params[key] == RANDOM else {}
            path = container.for_mount(key, params[key]) if container else params[key]
            if kept := kept_by(path):
                raise Mistake(
                    key, given=repr(path), allowed=f"nothing of {kept}, which the node itself needs"
                )
            flips = (
                {"bits": 1, "seed": targets.draw.getrandbits(48)} if params["action"] == "bit_flip" else {}
            )
            programs[name] = {**flips, **drawn, **params, key: path}
        return programs

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the file or path exists and may be changed, and that the unit exists."""
        reasons = []
        if program["action"] == "read_only":
            reasons += _unmountable(program["path"])
            reasons += _containers.with_own_mounts(str(Path(program["path"]).resolve()), program.get("unit"))
        elif program["file"] != RANDOM:
            reasons += _file_damage.obstacles(program) or _kept_file(program["file"])
        if "unit" in program and service_units.show([program["unit"]])[0].load != "loaded":
            reasons.append(f"there is no unit {program['unit']}")
        return reasons

    def undo(self) -> dict[str, Any]:
        """Return the trace, the action and the unit; only the first call checks whether the unit runs.

        Everything else that `revert` needs is written by `apply`, with the backup or the record of the mount.
        """
        if self._undo is None:
            self.unit_was_up = self.unit is not None and (_runs(self.unit) or _to_run(self.unit))
            about = {"unit": self.unit, "unit_was_up": self.unit_was_up} if self.unit else {}
            self._undo = {"trace": self.trace, "action": self.action, **about}
        return self._undo

    def apply(self) -> None:
        """Stop the unit, change the storage, start the unit; raises RuntimeError or OSError."""
        with _stopped(self.undo()) as extra:
            self.unit_was_up = extra.get("unit_was_up", False)
            if self.action == "read_only":
                path = str(Path(self.program["path"]).resolve())
                if problems := _off_limits(self.program["path"], path):
                    raise RuntimeError(problems[0])
                _read_only.begin({"trace": self.trace, "path": path, **extra})
            else:
                program = _file_damage.with_drawn_file(self.program)
                if problems := _kept_file(program["file"]):
                    raise RuntimeError(problems[0])
                _file_damage.damage(program, self.trace, extra)
                if self.unit_was_up:
                    self.observe()
                    self.started_on_damage = self.counts["seen"] > 0

    def observe(self) -> None:
        """Test whether writes are refused, or whether the damage is still there."""
        self.counts["looked"] += 1
        if self.action != "read_only":
            meta = _file_damage.read_meta(self.trace)
            self.counts["seen"] += meta is not None and bool(_file_damage.look(meta)["present"])
            return
        path = str(Path(self.program["path"]).resolve())
        self.counts["seen"] += _read_only.refuses(path) is True
        if self.unit is not None and (pid := service_units.show([self.unit])[0].main_pid):
            self.refused_unit += _read_only.refuses(path, pid) is True

    def evidence(self) -> dict[str, Any]:
        """Return whether the fault is in place, and how often a write was refused or the damage was seen."""
        # A unit that runs now is stopped by the revert, and must run again after it.
        self.unit_was_up = self.unit_was_up or (self.unit is not None and _runs(self.unit))
        seen: dict[str, Any] = {"effective": self.counts["seen"] > 0}
        if self.action == "read_only":
            entry = _read_only.record(self.trace)
            present = entry is not None and _read_only.holds(entry["path"])
            tries = {"tried": self.counts["looked"], "refused": self.counts["seen"]}
            as_unit = {"refused_as_unit": self.refused_unit} if self.unit else {}
            return {"present": present, **seen, "writes": {**tries, **as_unit}}
        meta = _file_damage.read_meta(self.trace)
        damage = {"present": False} if meta is None else {"file": meta["path"], **_file_damage.look(meta)}
        if meta is not None and self.started_on_damage:
            damage["present"] = True  # the server may have moved or repaired the damage since
        return {**damage, **seen, "looks": dict(self.counts)}

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Revert the change if it was made; raises RuntimeError or OSError if it cannot."""
        trace = undo["trace"]
        if undo["action"] == "read_only":
            entry = _read_only.record(trace)
            with _stopped(entry) if entry else _started(undo):
                _read_only.end(trace)
            return
        meta = _file_damage.read_meta(trace)
        with _stopped(meta) if meta else _started(undo):
            if meta is not None:
                _file_damage.restore(meta)
            _file_damage.forget(trace)

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return an undo record for every backup, every read-only path, and every mount without a record."""
        active = [{"trace": meta["trace"], "action": meta["action"]} for meta in _file_damage.metas()]
        records = _read_only.ACTIVE.records()
        active += [{"trace": entry["trace"], "action": "read_only"} for entry in records]
        wanted = {entry["path"] for entry in records}
        stray = [entry["path"] for entry in _read_only.mounted() if entry["path"] not in wanted]
        return active + [{"trace": f"{TRACE_PREFIX}mount_{path}", "action": "read_only"} for path in stray]

    def traces(self) -> list[str]:
        """Return what is left of this fault."""
        return [undo["trace"] for undo in self.leftovers() if undo["trace"] == self.trace]

    async def recovered(self) -> bool:
        """Whether the unit runs again, if it ran before."""
        if self.unit is None or not self.unit_was_up:
            return True
        return bool(await asyncio.to_thread(wait_until, partial(_has_recovered, self.unit), RECOVERY_S, 0.1))


def _from_data(cluster: ClusterView, node: str, given_units: Sequence[str]) -> dict[str, Any]:
    """Return the folders from which a file is drawn, and the unit that reads them; raises ValueError."""
    paths = cluster.data_paths_on(node)
    units = given_units or cluster.units_on(node)
    if node in cluster.containers or not paths or len(units) != 1:
        raise Mistake(
            "file", given="'random'", allowed=f"a path, as no role on {node} has data_paths and the only unit"
        )
    return {"among": paths, "unit": units[0]}


def _unmountable(path: str) -> list[str]:
    """Return why a path cannot be made read-only."""
    resolved = str(Path(path).resolve())
    if not Path(path).exists():
        return [f"there is no {path}"]
    if os.geteuid() != 0:
        return ["mounting needs root"]
    if reasons := _off_limits(path, resolved):
        return reasons
    if path_inside(resolved) and os.statvfs(resolved).f_flag & os.ST_RDONLY and not _read_only.mounted():
        return [f"{path_inside(resolved)} is read-only already"]
    ours = {entry["path"] for entry in _read_only.mounted()}
    inner = [point for point in mounts.below(mounts.mounts(), resolved) if point not in ours]
    return [f"{', '.join(inner)} below {path} would stay writable: give that path instead"] if inner else []


def _kept_file(pattern: str) -> list[str]:
    """Return why the file that a path or pattern matches must not be touched."""
    return _off_limits(pattern, str(_file_damage.find_file(pattern)))


def _off_limits(given: str, path: str) -> list[str]:
    """Return why the path that links lead to must not be touched."""
    if path_inside(given) and not path_inside(path):
        return [f"{path_inside(given)} is a link to {path} in the container: give that path instead"]
    kept = kept_by(path)
    return [f"{given} is {path}, and the node itself needs {kept}"] if kept else []


def _runs(unit: str) -> bool:
    """Whether a unit runs or is about to; during a boot, its start may still be queued."""
    (state,) = service_units.show([unit])
    return state.wanted or (state.job and state.active in ("inactive", "failed"))


def _to_run(unit: str) -> bool:
    """Whether another fault has stopped a unit and will start it again."""
    others = [*_file_damage.metas(), *_read_only.ACTIVE.records()]
    return any(other.get("unit") == unit and other.get("unit_was_up") for other in others) or any(
        other["units"].get(unit) for other in _process_markers.ACTIVE.records()
    )


def _kept_down(unit: str) -> bool:
    """Whether another fault keeps a unit down."""
    return any(other["hold"] and unit in other["units"] for other in _process_markers.ACTIVE.records())


@contextlib.contextmanager
def _stopped(entry: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Stop an entry's unit, and start it again in any case if it runs now or ran before the fault.

    Yields the fields to record about the unit.
    """
    unit = entry.get("unit")
    if unit is None:
        yield {}
        return
    with lock_folder(UNITS / unit):
        about = {"unit": unit, "unit_was_up": bool(entry.get("unit_was_up")) or _runs(unit)}
        with _started(about):
            done = service_units.systemctl("stop", "--", unit)
            if done.returncode != 0:
                raise RuntimeError(f"systemctl stop {unit}: {done.stderr.strip()}")
            yield about


@contextlib.contextmanager
def _started(entry: Mapping[str, Any]) -> Iterator[None]:
    """Start an entry's unit afterwards if it ran before the fault."""
    try:
        yield
    finally:
        if entry.get("unit_was_up"):
            service_units.systemctl("reset-failed", "--", entry["unit"])
            service_units.start([entry["unit"]])


def _has_recovered(unit: str) -> bool:
    return service_units.show([unit])[0].up or _kept_down(unit)


FAULT = Storage
