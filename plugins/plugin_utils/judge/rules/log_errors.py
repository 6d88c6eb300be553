# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No server logs a line that matches the `log_errors` of its `system.yml`."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from ....module_utils.words import counted
from ...inputs.printable import printable
from ...records.judgement import (
    Doubt,
    Judgement,
    Symptom,
    undecided,
)
from ...records.kind import log_error_key
from ...records.ledger_entry import Entry
from ...records.log_lines import LogLine, journal_line
from ..evidence import RunEvidence
from ..excuses import apply_excuses
from ..thresholds import judge_criterion, planned


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the criterion, which counts the lines without an excuse; then unread logs and excused lines."""
    wanted = planned("log_errors", evidence)
    if wanted is None:
        return
    lines = evidence.records.log_errors
    judgements = apply_excuses((_of_line(line, evidence) for line in lines), evidence)
    unexcused = []
    excused: dict[tuple[str, str], Judgement] = {}
    for line, judgement in zip(lines, judgements, strict=True):
        if judgement.excuse is None:
            unexcused.append(line)
        elif (first := excused.setdefault((line["node"], judgement.excuse.name), judgement)) is not judgement:
            first.count += 1
    criterion = judge_criterion(wanted, evidence, replace(evidence.records, log_errors=unexcused))
    if criterion.verdict == "fail":
        patterns = evidence.plan.logs.errors
        matched = [one for one in patterns if any(re.search(one, line["text"]) for line in unexcused)]
        criterion.kinds = [log_error_key(pattern) for pattern in matched]
        criterion.nodes = sorted({line["node"] for line in unexcused})
        if example := next((line for line in unexcused if re.search(matched[0], line["text"])), None):
            criterion.evidence = criterion.summary
            dated = journal_line(evidence.records.run, example["node"], example["text"])
            criterion.summary = f"{example['node']} logged: {_message(example, dated).rstrip('.')}."
    unread = [log.reason for log in evidence.records.unread_logs] if evidence.is_whole else []
    if unread and criterion.verdict == "unknown":
        criterion.doubt = Doubt.BAD_RECORD
    yield criterion
    yield from (undecided(reason, Doubt.BAD_RECORD) for reason in unread)
    for (node, _cause), first in excused.items():
        yield first.model_copy(update={"summary": f"{node} logged {counted(first.count, 'error')}."})


def _of_line(line: Entry, evidence: RunEvidence) -> Judgement:
    node = line["node"]
    dated = journal_line(evidence.records.run, node, line["text"])
    has_wrong_clock = any(fault.kind.sets_clock and node in fault.targets for fault in evidence.plan.faults)
    return Judgement(
        verdict="fail", evidence=f"The first: {_message(line, dated)}", symptom=Symptom.LOG_LINE,
        nodes=[node], at_s=None if has_wrong_clock or not dated else dated.at_s,
    )  # fmt: skip


def _message(line: Entry, dated: LogLine | None) -> str:
    return printable(dated.text if dated else line["text"], 300)
