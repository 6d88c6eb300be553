# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge what an episode read of the keys of earlier episodes in its chain. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils.workload import EVENTUAL, Workload, workload_class
from ..checkers.anomaly import ended_at, who
from ..checkers.findings import Finding, concluded, result_of
from ..inputs.printable import printable
from ..records.earlier_keys import EarlierKeys, EarlierReads, Lacking
from ..records.history import Operation
from ..records.results import JudgedCheck
from ..records.run_records import RunRecords
from .checks import full_reason
from .unsettled import STILL_ARRIVING

SUFFIX = " of earlier episodes"
"""With this, the name of a workload's check becomes that of the check of its earlier keys."""


def earlier_checks(records: RunRecords, starvation: str) -> list[JudgedCheck]:
    """Return a check for each workload with earlier keys; `starvation` says why writes may be late."""
    by_workload: defaultdict[str, list[EarlierKeys]] = defaultdict(list)
    for source in records.earlier:
        by_workload[source.load.workload].append(source)
    reads = next(
        (EarlierReads.model_validate(own["earlier"]) for own in records.load if "earlier" in own), None
    )
    if reads and reads.reads != sum(len(source.keys) * _readers(source) for source in records.earlier):
        reads = None
    checks = [_check(sources, reads, starvation) for sources in by_workload.values()]
    return [check.model_copy(update={"reason": full_reason(check)}) for check in checks]


def chain_notes(run: Mapping[str, object]) -> list[str]:
    """Return a sentence if a run did not start from a reset, so that its scenario alone may not repeat it."""
    follows = printable(run.get("follows") or "", 200)
    return [f"This episode followed {follows} without a reset."] if follows else []


def _readers(source: EarlierKeys) -> int:
    return len(source.load.replicas or ()) or 1


def _check(sources: Sequence[EarlierKeys], reads: EarlierReads | None, starvation: str) -> JudgedCheck:
    load, keys = sources[0].load, sum(len(source.keys) for source in sources)
    workload = workload_class(load.workload, load.system)
    name = next(iter(workload.criteria)) + SUFFIX
    if reads is None:
        return concluded(name, keys, 0, [], keys, f"the keys{SUFFIX} were not read again")
    unread = {one.name for one in reads.unread if one.workload == load.workload}
    doubt = STILL_ARRIVING if reads.still_arriving else starvation
    findings, late = [], {}  # type: list[Finding], dict[str, str]
    for source in sources:
        for finding in _findings(source, workload, [one for one in reads.lacking if one.name not in unread]):
            if doubt and source.load.promise == EVENTUAL:
                late[finding.key] = f"writes were missing. {doubt}"
            else:
                findings.append(finding)
    writes = sum(count for source in sources for count, _expected in source.keys.values())
    check = result_of(
        name, keys, sum(len(source.keys) * _readers(source) for source in sources), findings,
        dict.fromkeys(unread, "") | late, "", lambda _read: "an earlier key",
        acknowledged_writes_of_earlier_episodes=writes,
    )  # fmt: skip
    if unread and not findings:
        check.reason = (
            f"The final read is incomplete: {len(unread)} of {keys} keys{SUFFIX} were not read, "
            f"such as {min(unread)}."
        )
    return check


def _findings(source: EarlierKeys, workload: type[Workload], lacking: Sequence[Lacking]) -> Iterator[Finding]:
    """Yield each key that lacks something: it is lost, or has diverged if some node still has all of it."""
    by_key: defaultdict[str, list[Lacking]] = defaultdict(list)
    for one in lacking:
        if (one.episode, one.workload) == (source.episode, source.load.workload):
            by_key[one.key].append(one)
    for key, answers in by_key.items():
        losses = [
            (loss, _as_operation(one, workload.final_read))
            for one in answers
            if (loss := workload.retention.loss(source.keys[key][1], one.value))
        ]
        if losses:
            loss, read = min(losses, key=lambda each: each[0].writes)
            sentence = (
                f"it was written in the earlier episode {source.episode}, "
                f"but at {ended_at(read)} of this one {who(read)} {loss.words}"
            )
            proof = [each for _loss, each in losses]
            if len(losses) < _readers(source):
                yield Finding(read.key, f"{sentence}, unlike other nodes", proof, kind="diverged")
            else:
                yield Finding(read.key, sentence, proof, kind="lost", count=loss.writes)


def _as_operation(one: Lacking, f: str) -> Operation:
    return Operation(
        "", 0, 0, one.node or "", f, one.name, one.value, one.invoke_ns, one.complete_ns, one.invoke_ns,
        one.node, "ok", None, "final",
    )  # fmt: skip
