# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the description of a topology, with one line for each mistake. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations

from ...module_utils.mistake import Mistake
from ...module_utils.topology import graph
from ...module_utils.values import not_among, quoted
from .link_spec import MAX_MS, LinkSpec, NetworkLatency, Pair


def foreign_keys(
    kind: str, links: Sequence[LinkSpec] | None, hub: str | None, latency: NetworkLatency | None
) -> Iterator[Mistake]:
    """Yield the keys that do not fit the kind of topology, and a custom topology without links."""
    matrix = latency is not None and latency.matrix is not None
    if links is not None and kind != "custom":
        yield Mistake("links", given=f"with topology {kind}", allowed="with topology custom")
    if hub is not None and kind != "star":
        yield Mistake("hub", given=f"with topology {kind}", allowed="with topology star")
    if matrix and kind != "custom":
        yield Mistake("network_latency.matrix", given=f"with topology {kind}", allowed="with topology custom")
    if kind == "custom" and not links and not matrix:
        yield Mistake(
            "links", given="none", allowed="the links of a custom topology, such as [[n1, n2], [n2, n3]]"
        )
    if matrix:
        for at, link in enumerate(links or []):
            if link.latency is not None:
                yield Mistake(
                    f"links[{at}].latency",
                    given="together with network_latency.matrix",
                    allowed="one of the two",
                )


def kind_problems(kind: str, nodes: Sequence[str], hub: str | None) -> Iterator[Mistake]:
    """Yield what is wrong with a ring, star or mesh."""
    if kind == "ring" and len(nodes) < 3:
        yield Mistake("topology", given=f"'ring' of {len(nodes)} nodes", allowed="at least 3 nodes")
    if hub is not None and hub not in nodes:
        yield not_among("hub", hub, nodes)


def link_problems(links: Sequence[LinkSpec], nodes: Sequence[str]) -> Iterator[Mistake]:
    """Yield what is wrong with the links of a custom topology."""
    seen: dict[frozenset[str], int] = {}
    for at, link in enumerate(links):
        one, other = link.between
        for name in dict.fromkeys(link.between):
            if name not in nodes:
                yield not_among(f"links[{at}]", name, nodes)
        if one == other:
            yield Mistake(
                f"links[{at}]", given=f"a link from {one!r} to itself", allowed="two different nodes"
            )
        first = seen.setdefault(frozenset(link.between), at)
        if first != at and one != other:
            yield Mistake(
                f"links[{at}]",
                given=f"[{one}, {other}], which is links[{first}] already",
                allowed="each link once",
            )


def split_problems(nodes: Sequence[str], links: Sequence[Pair], key: str) -> Iterator[Mistake]:
    """Yield a mistake for the nodes that the links do not connect to the first one."""
    reached = {nodes[0], *graph.next_hops(graph.neighbours(nodes, links), nodes[0])}
    lost = [name for name in nodes if name not in reached]
    if lost:
        yield Mistake(
            key, given=f"no path from {nodes[0]} to {', '.join(lost)}", allowed="links that connect all nodes"
        )


def matrix_problems(
    matrix: list[list[float | None]], nodes: Sequence[str], factor: float
) -> Iterator[Mistake]:
    """Yield what is wrong within a latency matrix."""
    key, size = "network_latency.matrix", len(nodes)
    if len(matrix) != size:
        yield Mistake(
            key, given=f"{len(matrix)} rows", allowed=f"{size}, one for each node ({', '.join(nodes)})"
        )
        return
    for at, row in enumerate(matrix):
        if len(row) != size:
            yield Mistake(f"{key}[{at}]", given=f"{len(row)} numbers", allowed=f"{size}, one for each node")
            continue
        for to, held in enumerate(row):
            cell = f"{key}[{at}][{to}]"
            if at == to and held:
                yield Mistake(cell, given=f"{quoted(held)} for {nodes[at]} to itself", allowed="0 or null")
            elif held is not None and not 0 <= held * factor <= MAX_MS:
                allowed = f"0 to {MAX_MS / factor:g}, or null where there is no link"
                yield Mistake(cell, given=quoted(held), allowed=allowed)
            elif at < to and len(matrix[to]) == size and (held is None) != (matrix[to][at] is None):
                yield Mistake(
                    cell,
                    given=f"{quoted(held)} and {quoted(matrix[to][at])} the other way",
                    allowed=f"two numbers for a link between {nodes[at]} and {nodes[to]}, or null twice",
                )


def matrix_link_problems(
    matrix: list[list[float | None]], nodes: Sequence[str], links: Sequence[Pair]
) -> Iterator[Mistake]:
    """Yield each entry of a latency matrix without a link, and each link without an entry."""
    for at, to in combinations(range(len(nodes)), 2):
        linked, held = (nodes[at], nodes[to]) in links, matrix[at][to]
        if linked != (held is not None):
            yield Mistake(
                f"network_latency.matrix[{at}][{to}]",
                given=f"{quoted(held)}, and {'a' if linked else 'no'} link between {nodes[at]} and "
                f"{nodes[to]}",
                allowed="a number for every link, null elsewhere",
            )
