# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How the requests of an outage have failed. Pure."""

from __future__ import annotations

from collections import Counter
from typing import NamedTuple

from ...module_utils.checks.http_request import is_wrong_answer
from ...module_utils.load.schedule import NS
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..judge.outages import shares_of_load
from ..records.outage import Outage
from .scene import Scene


class FailedRequests(NamedTuple):
    """The `share` of an outage's requests that failed or were slow, and a sentence on them."""

    share: float
    seen: str
    were_answered: bool = False
    """Whether most of them got a wrong answer, so that the unit which the load calls was working."""


def requests_in(scene: Scene, outage: Outage, of_whole_load: bool = False) -> FailedRequests:
    """Return how the requests of an outage have failed.

    An outage is about either the new or the kept connections of a load; the whole load has both.
    """
    clients = [client for client, title in shares_of_load(scene.plan).items() if title == outage.load]
    title = outage.load
    if of_whole_load and title:
        parts = [part for part in scene.plan.load if part.is_url]
        title = next(part.name for part in parts if part.clients[0].name in clients)
        clients = [part.clients[0].name for part in parts if part.name == title]
    slow = f"took over {scene.plan.outage.slow_s:g} s"
    of_data = {part.generator for part in scene.plan.load if part.only_data}
    problems = Counter[str]()
    due = 0
    for operation in scene.records.operations:
        is_of_load = operation.client in clients if outage.load else operation.generator not in of_data
        if not (is_of_load and outage.from_s <= operation.intended_ns / NS <= outage.to_s):
            continue
        due += 1
        if not operation.answered:
            problems[operation.error or "no answer"] += 1
        elif ((operation.complete_ns or 0) - operation.intended_ns) / NS > scene.plan.outage.slow_s:
            problems[slow] += 1
    length = outage.length_words("at least")
    if not problems:
        return FailedRequests(1.0, f"The load was held up for {length}.")
    share = problems.total() / due
    ((problem, count),) = problems.most_common(1)
    how_many = "All" if problems.total() == due else f"{min(round(100 * share), 99)} % of the"
    requests = f"requests ({title})" if title else "requests"
    if problem == slow:
        return FailedRequests(
            share,
            f"{how_many} {requests} {slow}{' or failed' if len(problems) > 1 else ''}, for {length}.",
        )
    failed = "failed or were slow" if slow in problems else "failed"
    mostly = "" if count == problems.total() else "most often: "
    error = printable(text_without_secrets(problem), 100)
    seen = f"{how_many} {requests} {failed} for {length} ({mostly}{error})."
    wrong_answers = sum(times for words, times in problems.items() if is_wrong_answer(words))
    return FailedRequests(share, seen, were_answered=2 * wrong_answers > problems.total())
