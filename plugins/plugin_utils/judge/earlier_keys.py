# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge what an episode read of the keys of earlier episodes in its chain. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from ...module_utils.workload import EVENTUAL, Workload, workload_class
from ..checkers.anomaly import ended_at, who
from ..checkers.findings import Finding, concluded, result_of
from ..records.earlier_keys import EarlierKeys, EarlierReads, Lacking
from ..records.history import Operation
from ..records.results import JudgedCheck
from ..records.run_records import RunRecords
from .checks import SUFFIX, full_reason


def earlier_checks(records: RunRecords) -> list[JudgedCheck]:
    """Return a check for each workload with earlier keys."""
    by_workload: defaultdict[str, list[EarlierKeys]] = defaultdict(list)
    for source in records.earlier:
        by_workload[source.load.workload].append(source)
    checks = [_check(sources, earlier_reads(records)) for sources in by_workload.values()]
    return [check.model_copy(update={"reason": full_reason(check)}) for check in checks]


def earlier_reads(records: RunRecords) -> EarlierReads | None:
    """Return what was read of the earlier keys; None unless every one of them was asked for."""
    reads = next(
        (EarlierReads.model_validate(own["earlier"]) for own in records.load if "earlier" in own), None
    )
    expected = sum(len(source.keys) * _readers(source) for source in records.earlier)
    return reads if reads and reads.reads == expected else None


def _readers(source: EarlierKeys) -> int:
    return len(source.load.replicas or ()) or 1


def _check(sources: Sequence[EarlierKeys], reads: EarlierReads | None) -> JudgedCheck:
    load, keys = sources[0].load, sum(len(source.keys) for source in sources)
    workload = workload_class(load.workload, load.system)
    name = next(iter(workload.criteria)) + SUFFIX
    if reads is None:
        return concluded(name, keys, 0, [], keys, f"the keys{SUFFIX} were not read again")
    unread = {one.name for one in reads.unread if one.workload == load.workload}
    lacking = [one for one in reads.lacking if one.name not in unread]
    findings = [finding for source in sources for finding in _findings(source, workload, lacking)]
    writes = sum(count for source in sources for count, _expected in source.keys.values())
    check = result_of(
        name, keys, sum(len(source.keys) * _readers(source) for source in sources), findings,
        dict.fromkeys(unread, "it was not read"), "", lambda _read: "an earlier key",
        acknowledged_writes_of_earlier_episodes=writes,
    )  # fmt: skip
    if all(source.load.promise == EVENTUAL for source in sources):
        check.promise = EVENTUAL
    return check


def _findings(source: EarlierKeys, workload: type[Workload], lacking: Sequence[Lacking]) -> Iterator[Finding]:
    """Yield each key that lacks something: it is lost, or has diverged if some node still has all of it."""
    by_key: defaultdict[str, list[Lacking]] = defaultdict(list)
    for one in lacking:
        if (one.episode, one.workload) == (source.episode, source.load.workload):
            by_key[one.key].append(one)
    for key, answers in by_key.items():
        _writes, expected = source.keys[key]
        losses = []
        for answer in answers:
            if loss := workload.retention.loss(expected, answer.value):
                losses.append((loss, _as_operation(answer, workload.final_read)))
        if losses:
            loss, read = min(losses, key=lambda each: each[0].writes)
            sentence = (
                f"it was written in the earlier episode {source.episode}, "
                f"but at {ended_at(read)} of this one {who(read)} {loss.words}"
            )
            proof = [each for _loss, each in losses]
            if len(losses) < _readers(source):
                yield Finding(
                    read.key,
                    f"{sentence}, unlike other nodes",
                    proof,
                    kind="diverged",
                    difference=loss.writes,
                )
            else:
                yield Finding(read.key, sentence, proof, kind="lost", count=loss.writes)


def _as_operation(one: Lacking, f: str) -> Operation:
    return Operation(
        "", 0, 0, one.node or "", f, one.name, one.value, one.invoke_ns, one.complete_ns, one.invoke_ns,
        one.node, "ok", None, "final",
    )  # fmt: skip
