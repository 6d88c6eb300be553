# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Dependencies between transactions, and the cycles of them that isolation levels forbid.

Definitions: Adya, "Weak Consistency" (1999), and for snapshot isolation Cerone and Gotsman, "Analysing
Snapshot Isolation" (2016): every cycle has two anti-dependencies in a row.
"""

from __future__ import annotations

from array import array
from collections import deque
from collections.abc import Hashable, Iterable, Iterator
from graphlib import CycleError, TopologicalSorter
from itertools import islice
from typing import Any, NamedTuple, Optional

import numpy as np
from numpy.typing import NDArray

NONE, READ_UNCOMMITTED, READ_COMMITTED, SNAPSHOT, SERIALIZABLE, STRICT = range(6)
LEVELS = (
    "none", "read uncommitted", "read committed", "snapshot isolation", "serializable", "strict serializable",
)  # fmt: skip
WW, UNSEEN, WR, RW, RT, LATER_WW, LATER_RW = range(7)
"""Why a transaction comes before another one:

- `WW`: the other one appended to a list after it
- `UNSEEN`: it appended to a list without the append of the other one. Up to read committed, where appends can
  overwrite each other, this proves nothing
- `WR`: the other one read its append
- `RW`: it read a list without the append of the other one (an anti-dependency)
- `RT`: it ended before the other one started
- `LATER_WW`, `LATER_RW`: like `WW` and `RW` for a register, if only real time shows the order of its values
"""
DATA = (WW, UNSEEN, WR, RW)
ALL = (*DATA, RT, LATER_WW, LATER_RW)
MOST_STARTS = 1000
"""Maximum number of transactions from which the shortest cycle is searched."""


class Link(NamedTuple):
    """A transaction that comes before another one. `about` is the list and the element that show it."""

    before: int
    after: int
    why: int
    about: tuple[Any, ...]


class Anomaly(NamedTuple):
    """An anomaly with its usual name, the strongest isolation level that allows it, and what shows it."""

    name: str
    level: int
    links: list[Link]


type Graph[Node: Hashable] = dict[Node, dict[Node, Link]]


class Dependencies:
    """Which transactions come before which; they are numbers."""

    def __init__(self) -> None:
        self._before, self._after, self._why = array("i"), array("i"), array("b")  # there may be millions
        self._names: list[str | None] = []
        self._elements: list[Any] = []

    def add(self, before: int, after: int, why: int, name: str | None = None, element: Any = None) -> None:
        """Add a reason why a transaction comes before another one, and the list and element that show it."""
        self._before.append(before)
        self._after.append(after)
        self._why.append(why)
        self._names.append(name)
        self._elements.append(element)

    def worst_cycle(self) -> Optional[Anomaly]:
        """Return the shortest cycle that the weakest possible isolation level forbids, if there is any."""
        before, after = np.array(self._before), np.array(self._after)
        places = np.flatnonzero(_after_cycles(before, after))
        places = places[_after_cycles(after[places], before[places])]
        links = (
            Link(self._before[at], self._after[at], self._why[at], (self._names[at], self._elements[at]))
            for at in places.tolist()
        )
        return _Cycles(links).worst() if len(places) else None


def _after_cycles(before: NDArray[np.int32], after: NDArray[np.int32]) -> NDArray[np.bool_]:
    """Return for each link whether a cycle leads to it. This is what Kahn's sorting leaves over."""
    count = int(max(before.max(initial=-1), after.max(initial=-1))) + 1
    targets = after[np.argsort(before)].data
    starts = [0, *np.bincount(before, minlength=count).cumsum().tolist()]
    waiting = np.bincount(after, minlength=count).tolist()
    free = [node for node in range(count) if not waiting[node]]
    for node in free:
        for target in targets[starts[node] : starts[node + 1]]:
            waiting[target] -= 1
            if not waiting[target]:
                free.append(target)
    return np.array(waiting, dtype=np.bool_)[before]


class _Cycles:
    """Dependencies that contain a cycle."""

    def __init__(self, links: Iterable[Link]) -> None:
        self._links: dict[tuple[int, int], dict[int, Link]] = {}
        for link in links:
            self._links.setdefault((link.before, link.after), {}).setdefault(link.why, link)

    def worst(self) -> Anomaly:
        """Return the shortest cycle that the weakest possible isolation level forbids."""
        return next(Anomaly(_name(level, links), level, links) for level, links in self._cycles() if links)

    def _cycles(self) -> Iterator[tuple[int, list[Link]]]:
        """Yield the shortest cycle that each level allows, but not the next one."""
        yield NONE, shortest_cycle(self._graph(WW))
        yield READ_UNCOMMITTED, shortest_cycle(self._graph(WW, WR))
        yield READ_COMMITTED, shortest_cycle(self._apart())
        yield SNAPSHOT, shortest_cycle(self._graph(*DATA))
        yield SERIALIZABLE, shortest_cycle(self._graph(*ALL))

    def _graph(self, *kinds: int) -> Graph[int]:
        """Return the dependencies of some kinds; between two transactions only the first kind."""
        graph: Graph[int] = {}
        for (before, after), links in self._links.items():
            link = next((links[kind] for kind in kinds if kind in links), None)
            if link:
                graph.setdefault(before, {})[after] = link
        return graph

    def _apart(self) -> Graph[tuple[int, bool]]:
        """Return a graph in which no two anti-dependencies follow each other.

        Its nodes are transactions, each with whether an anti-dependency leads to it.
        """
        graph: Graph[tuple[int, bool]] = {}
        for before, links in self._graph(WW, UNSEEN, WR).items():
            for after, link in links.items():
                graph.setdefault((before, False), {})[after, False] = link
                graph.setdefault((before, True), {})[after, False] = link
        for before, links in self._graph(RW).items():
            for after, link in links.items():
                graph.setdefault((before, False), {})[after, True] = link
        return graph


def _any_cycle[Node: Hashable](graph: Graph[Node]) -> list[Node]:
    """Return the nodes of a cycle, the first one twice; none if there is no cycle."""
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return list(error.args[1])
    return []


def shortest_cycle[Node: Hashable](graph: Graph[Node]) -> list[Link]:
    """Return the links of the shortest cycle; none if there is no cycle."""
    some = _any_cycle(graph)
    if not some:
        return []
    best: list[Link] = []
    # Every cycle has a link back to an earlier transaction, and such links are rare.
    starts = (node for links in graph.values() for node, link in links.items() if link.after <= link.before)
    for start in islice(dict.fromkeys([some[0], *starts]), MOST_STARTS):
        best = _cycle_through(start, graph, len(best or some) - 1) or best
    return best


def _cycle_through[Node: Hashable](start: Node, graph: Graph[Node], most: int) -> list[Link]:
    """Return the shortest cycle through a node if it has at most `most` links."""
    paths: dict[Node, list[Link]] = {start: []}
    queue = deque(paths)
    while queue and len(paths[queue[0]]) < most:
        node = queue.popleft()
        links = graph.get(node, {})
        if start in links:
            return [*paths[node], links[start]]
        for after, link in links.items() if len(paths[node]) + 1 < most else ():
            if after not in paths:
                paths[after] = [*paths[node], link]
                queue.append(after)
    return []


def _name(level: int, links: list[Link]) -> str:
    """Return the usual name of a cycle that a level allows, but not the next one."""
    kinds = [link.why for link in links]
    if level == READ_COMMITTED:
        if len(links) == 2 and WR not in kinds and links[0].about[0] == links[1].about[0]:
            return "lost update"
        if sorted(kinds) == [WR, WR, RW, RW]:
            return "long fork"
        return "G-nonadjacent" if kinds.count(RW) > 1 else "G-single"
    name = ("G1c" if WR in kinds else "G0", "G-single", "G2")[min(kinds.count(RW) + kinds.count(LATER_RW), 2)]
    return f"{name}-realtime" if level == SERIALIZABLE else name
