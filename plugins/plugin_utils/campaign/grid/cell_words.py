# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode of the grid has shown, in words. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from ....module_utils.words import counted, listed, printable
from ...plan.promises import promises_of
from ...records.judgement import LATE_RETURN, NOT_RESTARTED, OUTAGE, TWO_HOLDERS, Doubt
from ...records.kind import Kind
from ...records.outage import FaultCost, Outage, ServingAgain, seconds_words
from ...strategy.outcome import Outcome
from ...strategy.plan_words import plan_words
from ...strategy.space import Space
from ...strategy.trial import Episode
from .cell_progress import CellProgress, was_too_long
from .grid_results import CellState
from .load_reach import hits_only_unreached

MAX_FAILURE_WORDS = 36
CostOf = Callable[[Outcome], FaultCost | None]
"""Returns the outages and the failed requests that a column shows of a run."""


def cell_text(
    shown: Episode, alike: Sequence[Episode], cost_of: CostOf, notes: list[str], space: Space
) -> str:
    """Return a few words for a table, such as `3.3 s, then 3.5 s`, or what has failed."""
    outcome = shown.outcome
    losses = _loss_words(alike)
    failures = _other_failures(shown, losses)
    if failures and failures[0] not in (OUTAGE, LATE_RETURN):  # what is down or wrong matters more
        return ", ".join([_failure_words(failures[0]), *losses, *notes])
    costs = _cost_words(shown, alike, cost_of, space)
    if hits_only_unreached(shown.plan, space) and not any(map(_has_felt_it, alike)):
        costs = [_own_return_words(shown)]
    if served := outcome.site.serving_again:
        costs = _return_words(served, costs, shown, space)
    parts = [*costs, *losses] or [CellState.PASSED.words]
    return ", ".join([*parts, *notes, *_tolerated(shown)])


def _has_felt_it(episode: Episode) -> bool:
    cost = episode.outcome.site.cost
    return bool(cost and (cost.longest_s or cost.failed or cost.failed_after))


def _own_return_words(episode: Episode) -> str:
    """Return what was measured of units that no request reaches. An outage of 0 s would say nothing."""
    back_s = episode.outcome.site.back_s
    return "recovered" if back_s is None else f"back in {seconds_words(back_s, back_s)}"


def beside_own_words(
    shown: Episode, alike: Sequence[Episode], own: Collection[str], cost_of: CostOf
) -> list[str]:
    """Return what a run adds to words that cover some of its failures: one other, its losses, its outage."""
    losses = _loss_words(alike)
    others = [kind for kind in _other_failures(shown, losses) if kind not in (*own, OUTAGE)]
    cost = cost_of(shown.outcome)
    outage = [f"{_failure_words(OUTAGE)} {_seconds([cost])}"] if cost and cost.longest_s else []
    return [*map(_failure_words, others[:1]), *losses, *outage]


def _other_failures(shown: Episode, losses: list[str]) -> list[str]:
    """Return the failures of a run, apart from those that the words for its `losses` cover."""
    return [kind for kind in shown.outcome.failures if not (losses and Kind.read(kind).is_loss)]


def _return_words(served: ServingAgain, costs: list[str], shown: Episode, space: Space) -> list[str]:
    """Return the time of a single point of failure. Its outage matters only if it might have had none."""
    takes_away = space.takes_down(shown.plan.faults[0].variant) or any(
        space.choices[fault.variant].variant.is_promised for fault in shown.plan.faults
    )
    if shown.outcome.site.stayed_down and not shown.outcome.failures:  # the testbed has started it
        return [Kind(NOT_RESTARTED).short_words]
    if takes_away:
        return [served.words]
    return [*costs, served.words] if served.least_s or served.most_s is None else costs


def inconclusive_text(episode: Episode, space: Space) -> str:
    """Return the words for a cell without a verdict, with its outage if that seems too long."""
    if episode.outcome.has_only_unclear_answers:
        return f"{Doubt.CHANGED_ANSWERS} ?"
    cost = episode.outcome.site.cost
    if cost and was_too_long(episode, space):
        return f"{_seconds([cost])} ?"
    return CellState.INCONCLUSIVE.words


def _failure_words(kind: str) -> str:
    return printable(Kind.read(kind).short_words, MAX_FAILURE_WORDS)


def _cost_words(shown: Episode, alike: Sequence[Episode], cost_of: CostOf, space: Space) -> list[str]:
    """Return the outages of some runs; nothing if they were not measured, and none has failed the cell."""
    has_failed = OUTAGE in shown.outcome.failures
    costs = []
    for run in [shown, *alike]:
        # The outage that fails a cell may come from any of its faults.
        cost = run.outcome.site.cost if has_failed else cost_of(run.outcome)
        if cost:
            costs.append(cost)
    if has_failed and not any(cost.longest_s for cost in costs):
        return [_failure_words(OUTAGE)]
    return [_seconds(costs, has_failed) + _worst_load(costs[0], space)] if costs else []


def _tolerated(episode: Episode) -> list[str]:
    """Return what an operator should know about a run, although it has broken no promise."""
    site = episode.outcome.site
    notes = []
    if site.two_holders_s:
        notes.append(f"{Kind(TWO_HOLDERS).short_words} for {site.two_holders_s:.0f} s")
    if site.changed_answers:
        notes.append(Doubt.CHANGED_ANSWERS.value)
    # Playbooks may stop a unit on purpose, and the words for a single point of failure have this already.
    if site.stayed_down and not (site.redeployed or site.serving_again):
        notes.append(Kind(NOT_RESTARTED).short_words)
    return notes


def _loss_words(runs: Sequence[Episode]) -> list[str]:
    """Return the largest loss of some runs, with the seconds that it spans; nothing if no write was lost."""
    worst = max((run.outcome.site for run in runs), key=lambda site: site.lost)
    if not worst.lost:
        return []
    words = f"{counted(worst.lost, 'write')} lost"
    span_s = sum(loss.length_s for loss in worst.losses)
    return [f"{words} in {span_s:.1f} s" if worst.lost > 1 else words]


def _worst_load(cost: FaultCost, space: Space) -> str:
    """Return the name of the load with the longest outage, if the system has several."""
    outages = [outage for outage in (cost.during, cost.after) if outage]
    worst = max(outages, key=lambda outage: outage.length_s, default=None)
    name = worst.load.partition(",")[0] if worst else ""
    return f" ({name})" if name in promises_of(space.system, space.cluster).loads else ""


def hit_hosts(episode: Episode, space: Space) -> list[str]:
    """Return the hosts at which an episode's faults were aimed, also by a role or an address."""
    site = episode.outcome.site
    holders = {name: site.holders.get(address) for name, address in space.cluster.holder_names().items()}
    hosts = []
    for fault in episode.plan.faults:
        for name in fault.nodes:
            host = site.roles.get(name) or holders.get(name) or name
            if host in space.cluster.nodes and host not in hosts:
                hosts.append(host)
    return hosts


def cell_detail(episode: Episode, runs: CellProgress) -> str:
    """Return the plan of an episode, its cost, and why it failed or was inconclusive."""
    outcome = episode.outcome
    space = runs.space
    plan = plan_words(episode.plan, space) or "no fault"
    sentences = [f"{plan}."]
    if unnamed := [host for host in hit_hosts(episode, space) if host not in plan]:
        sentences.append(f"That hit {listed(unnamed)}.")
    if company := episode.trial.cells:
        sentences.append(f"{len(company)} cells have shared this run.")
    if outcome.site.cost:
        sentences.append(f"Longest outage: {outcome.site.cost.words}.")
    if outcome.site.serving_again and LATE_RETURN not in outcome.failures:
        sentences.append(f"It was {outcome.site.serving_again.words}.")
    sentences += [outcome.describe(kind).headline for kind in outcome.failures] or [outcome.reason]
    if outcome.inconclusive != Doubt.CHANGED_ANSWERS:  # else that is its reason
        sentences.append(outcome.site.changed_answers)
    if outcome.site.lost and all(loss.is_allowed for loss in outcome.site.losses):
        sentences.append(f"{_loss_words([episode])[0]}, which longest_loss allows.")
    if outcome.site.slow_stop_s and not outcome.failures:
        sentences.append(f"A unit was still stopping at its end, and took {outcome.site.slow_stop_s:.0f} s.")
    if outcome.site.began_in_outage:
        sentences.append("The site was already down when the fault came.")
    if outcome.site.helped:
        sentences.append(f"Its reset created the folders in /run again, for {listed(outcome.site.helped)}.")
    return " ".join(filter(None, [*sentences, _repeat_words(runs)]))


def _repeat_words(runs: CellProgress) -> str:
    if runs.state != CellState.FAILED_ONCE:
        return ""
    if not runs.has_passed_since:
        return "It was not tried again."
    return "After a reset, it passed." if runs.space.profile.resets_system else "The second time, it passed."


def _seconds(costs: Sequence[FaultCost], has_failed: bool = False) -> str:
    """Return the outages during a fault and after it, and name the longer one if it `has_failed` the cell."""
    during = [cost.during for cost in costs if cost.during]
    after = [cost.after for cost in costs if cost.after]
    if during:
        parts = [_lengths(during)]
    else:  # only a fault that failed no request gets 0 s
        failed = max(cost.failed if after else cost.failed + cost.failed_after for cost in costs)
        parts = [f"{counted(failed, 'request')} failed" if failed else "0 s"]
    if after:
        parts.append(_lengths(after))
    if has_failed:
        longer = 1 if _longest_s(after) > _longest_s(during) else 0
        parts[longer] = f"{_failure_words(OUTAGE)} {parts[longer]}"
    return ", then ".join(parts)


def _longest_s(outages: Sequence[Outage]) -> float:
    return max((outage.length_s for outage in outages), default=0.0)


def _lengths(outages: Sequence[Outage]) -> str:
    """Return the longest of some outages; as a range if others have ended by themselves much sooner."""
    longest = max(outages, key=lambda outage: outage.length_s)
    if longest.is_cut_short:
        return longest.length_words("≥")
    shortest_s = min(outage.proved_s for outage in outages if not outage.is_cut_short)
    return seconds_words(shortest_s, longest.length_s)
