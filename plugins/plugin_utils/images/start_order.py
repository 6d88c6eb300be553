# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps that start services in the order of their `depends_on`. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Literal

Step = tuple[Literal["start", "wait"], list[str]]


def start_order(needs: Mapping[str, Mapping[str, bool]], jobs: Collection[str]) -> Iterator[Step]:
    """Yield the steps; `needs` has, for each service, whether each dependency must be ready or only started.

    A wait comes only when nothing else can start, as a member may need its peers or a job to be healthy.
    """
    started, ready = set[str](), set[str]()
    while missing := {
        name: {other for other, waits in needs[name].items() if waits} - ready
        for name in sorted(needs.keys() - started)
        if needs[name].keys() <= started
    }:
        if free := [name for name in missing if not missing[name]]:
            started.update(free)
            yield "start", free
        else:
            *_, first = min((name not in jobs, len(missing[name]), name) for name in missing)
            ready |= missing[first]
            yield "wait", sorted(missing[first])
    if rest := set(jobs) - ready:
        yield "wait", sorted(rest)
