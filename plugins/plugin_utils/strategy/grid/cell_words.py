# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode of the grid has shown, in words. Pure."""

from __future__ import annotations

from ...records.judgement import NOT_RESTARTED, OUTAGE, SERVER_DOWN
from ...records.outage import FaultCost, Outage
from ..outcome import as_failure
from ..plan_words import plan_words
from ..promised_faults import is_exempt
from ..space import Space
from ..trial import Episode

STAYS_DOWN = "stays down"
SHORT_TITLES = {NOT_RESTARTED: STAYS_DOWN, SERVER_DOWN: "never came back"}
MAX_TITLE = 36


def cell_text(episode: Episode, space: Space) -> str:
    """Return a few words for a table, such as `3.3 s, then 3.5 s` or `two holders`."""
    outcome = episode.outcome
    kind = next(iter(outcome.failures), "")
    if outcome.void and not kind:
        return f"{_seconds(outcome.cost)}, void" if outcome.cost and was_too_long(episode, space) else "void"
    if outcome.redeployed and outcome.redeployed.has_failed_before:
        return "broke before it"
    if kind and kind != OUTAGE:
        title = SHORT_TITLES.get(kind, as_failure(kind))
        return title if len(title) <= MAX_TITLE else f"{title[: MAX_TITLE - 1]}…"
    cost = outcome.redeployed.cost if outcome.redeployed else outcome.cost
    parts = [_seconds(cost) if cost else "held"]
    if outcome.redeployed and outcome.redeployed.changes:
        parts.append(f"{len(outcome.redeployed.changes)} changed")
    if outcome.stayed_down and not outcome.redeployed:
        parts.append(STAYS_DOWN)
    if any(is_exempt(fault, space) for fault in episode.plan.faults):
        parts.append("exempt")
    elif not kind and was_too_long(episode, space):
        parts.append("not judged")
    return ", ".join(parts)


def was_too_long(episode: Episode, space: Space) -> bool:
    """Return whether an episode had a longer outage than is promised, whatever its verdict."""
    cost = episode.outcome.cost
    return bool(space.promise and cost and 1000 * cost.longest_s > space.promise.allowed_ms)


def cell_detail(episode: Episode, recheck: Episode | None, space: Space) -> str:
    """Return the plan of an episode, its cost, and why it failed or was void."""
    outcome = episode.outcome
    plan = plan_words(episode.plan, space) or "no fault"
    sentences = [f"{plan}."]
    if outcome.cost:
        sentences.append(f"Longest outage: {outcome.cost.words}.")
    sentences += [outcome.describe(kind).headline for kind in outcome.failures] or [outcome.reason]
    if outcome.failures and recheck is None:
        sentences.append("It was not tried again.")
    elif recheck and not recheck.outcome.failures:
        sentences.append(
            "After a reset, it held." if space.profile.resets_system else "The second time, it held."
        )
    return " ".join(filter(None, sentences))


def _seconds(cost: FaultCost) -> str:
    during = _length(cost.during) if cost.during else "0 s"
    return f"{during}, then {_length(cost.after)}" if cost.after else during


def _length(outage: Outage) -> str:
    return outage.length_words("≥")
