# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode of the grid has shown, in words. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils.words import listed
from ...plan.own_tests import tests_of
from ...records.judgement import LOST_WRITES, NOT_RESTARTED, NOT_WHOLE, OUTAGE, SERVER_DOWN
from ...records.outage import FaultCost, Outage
from ..outcome import as_failure
from ..plan_words import plan_words
from ..promised_faults import is_exempt
from ..space import Space
from ..trial import Episode

UNDECIDED = "undecided"
STAYS_DOWN = "stays down"
SHORT_TITLES = {NOT_RESTARTED: STAYS_DOWN, SERVER_DOWN: "never came back", NOT_WHOLE: "not whole again"}
MAX_TITLE = 36


def cell_text(episode: Episode, space: Space, alike: Sequence[Episode] = ()) -> str:
    """Return a few words for a table, such as `3.3 s, then 3.5 s` or `two holders`.

    `alike` are the cell's judged episodes with the same verdict; none if the cell is undecided.
    """
    outcome = episode.outcome
    kind = next((kind for kind in outcome.failures if kind != LOST_WRITES), "")
    if not alike:
        is_suspected = outcome.cost and was_too_long(episode, space)
        return f"{_seconds(outcome.cost)} ?" if outcome.cost and is_suspected else UNDECIDED
    if outcome.redeployed and outcome.redeployed.has_failed_before:
        return "broke before it"
    if kind and kind != OUTAGE:
        title = SHORT_TITLES.get(kind, as_failure(kind))
        short_title = title if len(title) <= MAX_TITLE else f"{title[: MAX_TITLE - 1]}…"
        return ", ".join([short_title, *_loss_words(alike)])
    cost = outcome.redeployed.cost if outcome.redeployed else outcome.cost
    costs = [] if outcome.redeployed else [run.outcome.cost for run in alike if run.outcome.cost]
    parts = _loss_words(alike)
    if cost:
        parts.insert(0, _seconds(cost, costs) + _worst_share(cost, space))
    parts = parts or ["held"]
    if outcome.redeployed and outcome.redeployed.changes:
        parts.append(f"{len(outcome.redeployed.changes)} changed")
    if outcome.takeover:
        parts.append(
            f"takeover in {outcome.takeover.after_s:.0f} s" if outcome.takeover.host else "no takeover"
        )
    if outcome.two_holders_s:
        parts.append(f"two holders for {outcome.two_holders_s:.0f} s")
    if outcome.was_still_stopping:
        parts.append("still stopping")
    if outcome.stayed_down and not outcome.redeployed:
        parts.append(STAYS_DOWN)
    if any(is_exempt(fault, space) for fault in episode.plan.faults):
        parts.append("exempt")
    elif not kind and was_too_long(episode, space):
        parts.append("not judged")
    return ", ".join(parts)


def _loss_words(runs: Sequence[Episode]) -> list[str]:
    """Return the largest loss of some runs, with the seconds that it spans; nothing if no write was lost."""
    worst = max((run.outcome for run in runs), key=lambda outcome: outcome.lost)
    if not worst.lost:
        return []
    span_s = sum(loss.length_s for loss in worst.losses)
    return [f"{worst.lost} lost in {span_s:.1f} s" if worst.lost > 1 else "1 lost"]


def _worst_share(cost: FaultCost, space: Space) -> str:
    """Return the name of the load with the longest outage, if the system has several."""
    outages = [outage for outage in (cost.during, cost.after) if outage]
    worst = max(outages, key=lambda outage: outage.length_s, default=None)
    name = worst.load.partition(",")[0] if worst else ""
    return f" ({name})" if name in tests_of(space.system, space.cluster).loads else ""


def hit_hosts(episode: Episode, space: Space) -> list[str]:
    """Return the hosts at which an episode's faults were aimed, also by a role or an address."""
    outcome = episode.outcome
    holders = {name: outcome.holders.get(address) for name, address in space.cluster.holder_names().items()}
    names = (node for fault in episode.plan.faults for node in fault.nodes)
    nodes = (outcome.roles.get(name) or holders.get(name) or name for name in names)
    return [node for node in dict.fromkeys(nodes) if node in space.cluster.nodes]


def was_too_long(episode: Episode, space: Space) -> bool:
    """Return whether an episode had a longer outage than is promised, whatever its verdict."""
    cost = episode.outcome.cost
    return bool(space.promise and cost and 1000 * cost.longest_s > space.promise.allowed_ms)


def cell_detail(episode: Episode, space: Space, repeat_words: str) -> str:
    """Return the plan of an episode, its cost, and why it failed or was void."""
    outcome = episode.outcome
    plan = plan_words(episode.plan, space) or "no fault"
    sentences = [f"{plan}."]
    if unnamed := [host for host in hit_hosts(episode, space) if host not in plan]:
        sentences.append(f"That hit {listed(unnamed)}.")
    if outcome.cost:
        sentences.append(f"Longest outage: {outcome.cost.words}.")
    sentences += [outcome.describe(kind).headline for kind in outcome.failures] or [outcome.reason]
    if outcome.lost and LOST_WRITES not in outcome.failures:
        sentences.append(f"Writes: {_loss_words([episode])[0]}, which longest_loss allows.")
    if outcome.began_in_outage:
        sentences.append("The site was already down when the fault came.")
    return " ".join(filter(None, [*sentences, repeat_words]))


def _seconds(cost: FaultCost, repeats: Sequence[FaultCost] = ()) -> str:
    """Return the outages during a fault and after it. Only a fault that failed no request gets 0 s."""
    costs = [cost, *repeats]
    after = _lengths([run.after for run in costs if run.after])
    failed = max(run.failed if after else run.failed + run.failed_after for run in costs)
    during = _lengths([run.during for run in costs if run.during]) or (
        f"{failed} failed" if failed else "0 s"
    )
    return f"{during}, then {after}" if after else during


def _lengths(outages: Sequence[Outage]) -> str:
    """Return the longest of some outages; as a range if others have ended by themselves much sooner."""
    if not outages:
        return ""
    longest = max(outages, key=lambda outage: outage.length_s)
    shortest_s = min((outage.proved_s for outage in outages if not outage.is_cut_short), default=None)
    if longest.is_cut_short or shortest_s is None:
        return longest.length_words("≥")
    return longest.model_copy(update={"proved_s": shortest_s}).length_words("≥")
