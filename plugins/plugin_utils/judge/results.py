# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the results of a run from its judgements. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from ..records.judgement import Doubt, Judgement, gravest, undecided
from ..records.read_back import Loss
from ..records.results import (
    DownServer,
    JudgedCheck,
    JudgedCriterion,
    JudgedRecovery,
    NamedCheck,
    Results,
    ServerExit,
)
from ..records.run_records import RunRecords
from .evidence import RunEvidence

EXPLAIN_AN_EARLY_END = ("ending", "agent_reports")
"""The rules that say why a run was cut short; the doubts of the others only follow from that."""


class NoteRank(NamedTuple):
    """The place of a note. What was not checked comes first, and the exits that a fault caused come last."""

    is_excused_exit: bool
    leaves_no_doubt: bool


def results_of(name: str, evidence: RunEvidence, figures: Mapping[str, Any]) -> Results:
    """Return the judgements, the lists that follow from them, and the `figures`."""
    plan = evidence.plan
    judgements = evidence.judged
    failures = [judgement for judgement in judgements if judgement.verdict == "fail"]
    doubts = [judgement for judgement in judgements if judgement.verdict == "unknown"]
    if evidence.refusals or figures.get("aborted"):
        doubts = [judgement for judgement in doubts if judgement.rule in EXPLAIN_AN_EARLY_END]
    notes = sorted((judgement for judgement in judgements if judgement.is_note), key=_note_rank)
    order = [f"expect {plan.expect}", *(criterion.name for criterion in plan.criteria)]
    return Results(
        run=name,
        scenario=plan.scenario.name,
        seed=plan.seed,
        verdict=gravest(judgement.verdict for judgement in judgements),
        judgements=[judgement.model_copy(update={"part": None, "losses": []}) for judgement in judgements],
        reasons=_sentences([*failures, *doubts]),
        notes=_sentences(notes),
        criteria=sorted(evidence.parts(JudgedCriterion), key=lambda criterion: order.index(criterion.name)),
        checks=evidence.parts(JudgedCheck),
        named_checks=evidence.parts(NamedCheck),
        recovery=list({part.reason: part for part in evidence.parts(JudgedRecovery)}.values()),
        down=evidence.parts(DownServer),
        exits=evidence.parts(ServerExit),
        losses=_losses(judgements),
        would_have_caught=evidence.records.would_have_caught or [],
        **figures,
    )


def without_plan(name: str, records: RunRecords, refusals: Sequence[str]) -> Results:
    """Return the results of a run whose plan cannot be read."""
    reasons = [*refusals, *records.problems]
    judgements = [
        undecided(reason, Doubt.BAD_RECORD).model_copy(update={"rule": "records"}) for reason in reasons
    ]
    scenario = str(records.run.get("scenario", ""))
    return Results(run=name, scenario=scenario, verdict="unknown", judgements=judgements, reasons=reasons)


def _losses(judgements: Iterable[Judgement]) -> list[Loss]:
    """Return the losses that are certain. Writes that several checks have missed are listed once."""
    by_writes: dict[tuple[str, int, float, float], Loss] = {}
    for judgement in judgements:
        if judgement.verdict == "unknown":  # the writes may still have been on their way
            continue
        for loss in judgement.losses:
            by_writes.setdefault((loss.first_value, loss.count, loss.from_s, loss.to_s), loss)
    return list(by_writes.values())


def _note_rank(note: Judgement) -> NoteRank:
    is_excused_exit = note.rule == "crashes" and note.excuse is not None
    return NoteRank(is_excused_exit=is_excused_exit, leaves_no_doubt=note.doubt is None)


def _sentences(judgements: Iterable[Judgement]) -> list[str]:
    return list(dict.fromkeys(judgement.reason for judgement in judgements))
