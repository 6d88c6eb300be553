# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The verdict in one sentence that needs no knowledge of the testbed."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from ...module_utils.services import short_name
from ...module_utils.words import counted, listed
from ..checkers.totals import total_of
from ..plan.fault_words import as_applied, happened, type_words
from ..records.judgement import NO_ANSWER, NOT_RESTARTED, TWO_HOLDERS
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.results import JudgedCriterion, Results
from .words import COMPARISON_WORDS, amount, promised

MEASURED = {
    "system_availability": "{actual} of the requests that could go to any node were answered in time",
    "recovery_time": "it recovered in {actual}",
    "error_rate": "{actual} of all requests failed or got no answer",
    "average_response_time": "the average response time was {actual}",
    "p95_response_time": "5 % of the answers took longer than {actual}",
    "throughput": "it answered {actual}",
    "highest_rate": "it can take {actual}",
    "longest_outage": "the longest outage took {actual}",
}
MAIN_FIGURES = ("highest_rate", "system_availability", "longest_outage", "data_consistency", "recovery_time")
NAMED_FAULTS, LISTED_FAULTS = 2, 5


def sentence(results: Results, plan: Plan | None) -> str:
    """Return the verdict in one sentence; without a plan it names neither system nor faults."""
    plan = plan and as_applied(plan, results.faults)
    system, faults = (plan.scenario.system, plan.faults) if plan else ("The system", [])
    if not results.anomalies and (down := [one for one in results.down if one.verdict == "fail"]):
        nodes = [one.node for one in down if one.server == down[0].server]
        return f"{down[0].server} on {listed(nodes)} did not come back{_in_run(faults)}."
    if not results.anomalies and (crashed := [one for one in results.exits if one.verdict == "fail"]):
        nodes = list(dict.fromkeys(one.node for one in crashed if one.server == crashed[0].server))
        return f"{crashed[0].server} on {listed(nodes)} crashed{_in_run(faults)}."
    if not results.anomalies and (
        violated := [f'"{one.name}"' for one in results.named_checks if one.verdict == "fail"]
    ):
        return f"{system} violated {listed(violated[:3])}{_in_run(faults)}."
    if not results.anomalies and any(one.verdict == "fail" for one in results.recovery):
        return f"{system} did not recover{_in_run(faults)}."
    if not results.anomalies and any(
        NO_ANSWER in one.kinds for one in results.judgements if one.verdict == "fail"
    ):
        return f"{system} stopped answering{_in_run(faults)}."
    for failure in results.judgements:
        if failure.verdict == "fail" and failure.rule == "playbooks" and not results.anomalies:
            return failure.summary
        if failure.verdict == "fail" and failure.kinds == [NOT_RESTARTED] and not results.anomalies:
            return f"{short_name(failure.subject)} on {failure.nodes[0]} was not restarted{_in_run(faults)}."
        if failure.verdict == "fail" and failure.kinds == [TWO_HOLDERS] and not results.anomalies:
            return f"{listed(failure.nodes)} both had {failure.subject}{_in_run(faults)}."
    if results.verdict == "unknown":
        return _inconclusive(results.reasons)
    if results.verdict == "fail":
        return _broken(system, results, faults)
    if results.anomalies:
        graver = ", and a graver one" if plan and plan.expect != results.anomalies[0].kind else ""
        found = _contradicted(results) + _blamed(results, faults)
        return f"{system} showed the expected anomaly{graver}: {found}."
    facts = _facts(results)
    kept = f"{system} met all criteria{_while(faults)}"
    return f"{kept}: {listed(facts)}." if facts else f"{kept}."


def further_reasons(results: Results) -> list[str]:
    """Return the reasons that the sentence does not include."""
    return results.reasons[1:] if results.verdict == "unknown" else results.reasons


def _inconclusive(reasons: Sequence[str]) -> str:
    """Add the first reason after a colon; names and abbreviations keep their capitals."""
    text = reasons[0] if reasons else "required data is missing."
    first = text.split(" ")[0]
    if first[1:].islower() or len(first) == 1:
        text = f"{text[:1].lower()}{text[1:]}"
    return f"Nothing can be concluded: {text}"


def _broken(system: str, results: Results, faults: Sequence[PlannedFault]) -> str:
    wrong = _contradicted(results) if any(check.verdict == "fail" for check in results.checks) else ""
    missed = [_missed(item) for item in results.criteria if _counts(item, bool(wrong))]
    if any(item.held is False for item in results.steady_state.after):
        missed.append("it did not return to its steady state")
    if wrong:
        promises = "a criterion" if not missed else f"{len(missed) + 1} criteria"
        rest = f"; also, {listed(missed)}" if missed else ""
        return f"{system} missed {promises}: {wrong}{_blamed(results, faults)}{rest}."
    failed = [f"the check {check.name} failed" for check in results.checks if check.verdict == "fail"]
    broken = [*failed, *missed] or [reason.removesuffix(".") for reason in results.reasons[:1]]
    promises = "a criterion" if len(broken) == 1 else f"{len(broken)} criteria"
    return f"{system} missed {promises}{'' if failed else _while(faults)}: {listed(broken)}."


def _counts(item: JudgedCriterion, wrong: bool) -> bool:
    """Whether to name a failed criterion; wrong answers already imply that data_consistency failed."""
    return item.verdict == "fail" and not (wrong and item.name == "data_consistency")


def _missed(item: JudgedCriterion) -> str:
    if item.name.startswith("expect "):
        return f"the expected anomaly, {item.name.removeprefix('expect ')}, was not found"
    actual, name = amount(item.actual, item.unit), item.name.replace("_", " ")
    measured = MEASURED.get(item.name, "{name} was {actual}").format(actual=actual, name=name)
    return f"{measured} (required: {COMPARISON_WORDS[item.comparison]} {amount(item.threshold, item.unit)})"


def _facts(results: Results) -> list[str]:
    """Return the main figures of a passed run."""
    measured = {item.name: item for item in results.criteria if item.actual is not None}
    weaker = [promised(check) for check in results.checks if check.promise]
    facts = []
    for name in MAIN_FIGURES:
        if name not in measured:
            continue
        if name != "data_consistency":
            facts.append(MEASURED[name].format(actual=amount(measured[name].actual, measured[name].unit)))
        elif measured[name].actual == 1.0 and not weaker and not results.losses:
            facts.append("no data was lost or contradicted")
    if lost := sum(loss.count for loss in results.losses):
        facts.append(f"{counted(lost, 'write')} {'was' if lost == 1 else 'were'} lost within longest_loss")
    if held := sum(one.result == "held" for one in results.named_checks):
        facts.append(f"{counted(held, 'check')} held")
    if erring := sum(bool(one.errors) for one in results.named_checks):
        facts.append(f"{counted(erring, 'check')} sometimes ended in an error")
    if weaker:
        facts.append(f"it kept the promise{'s' * (len(weaker) > 1)} {listed(weaker)}")
    return facts


def _contradicted(results: Results) -> str:
    """Name the gravest kind of anomaly with its total; empty if no check has an anomaly."""
    failed = sorted((check for check in results.checks if check.anomalies), key=lambda check: check.order)
    if not failed:
        return ""
    return total_of(failed[0]) + (f" according to {failed[0].name}" if len(failed) > 1 else "")


def _blamed(results: Results, faults: Sequence[PlannedFault]) -> str:
    """Name all faults that were active between the write and the wrong answer of the gravest anomaly."""
    example = results.anomalies[0]
    from_s = min((one.invoke_s for one in example.proof), default=example.window_s[0])
    active = _active(results, faults, from_s, example.at_s)
    return f" during {_all(active)}" if active else _in_run(_active(results, faults, 0.0, example.at_s))


def _active(
    results: Results, faults: Sequence[PlannedFault], from_s: float, to_s: float
) -> list[PlannedFault]:
    begun = {one.id: one for one in results.faults if one.applied_s is not None and one.applied_s <= to_s}
    return [fault for fault in faults if fault.id in begun and begun[fault.id].window(fault)[1] >= from_s]


def _in_run(faults: Sequence[PlannedFault]) -> str:
    """Name the faults of a failure whose start is unknown. One run cannot show which of them it needs."""
    return f" during a run with {_all(faults)}" if faults else ""


def _all(faults: Sequence[PlannedFault]) -> str:
    clauses = list(dict.fromkeys(happened(fault) for fault in faults))
    count = "a fault" if len(faults) == 1 else f"{len(faults)} faults"
    return f"{count} ({'; '.join(clauses) if len(clauses) <= LISTED_FAULTS else _types(faults)})"


def _while(faults: Sequence[PlannedFault]) -> str:
    clauses = list(dict.fromkeys(happened(fault) for fault in faults))
    if not clauses:
        return ""
    if len(clauses) <= NAMED_FAULTS:
        return f" while {listed(clauses)}"
    return f" under {len(faults)} faults ({_types(faults)})"


def _types(faults: Sequence[PlannedFault]) -> str:
    types = Counter(type_words(fault) for fault in faults)
    return listed([name if count == 1 else f"{name} {count} times" for name, count in types.items()])
