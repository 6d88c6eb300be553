# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Say in words what the lanes of the nodes show."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import pairwise

from ...module_utils.words import duration, listed
from .lanes import Span
from .refusals import REFUSES

STATES = {"not healthy": "{were} not healthy", "silent": "reported nothing", REFUSES: "refused every write"}
MOST_SENTENCES = 5


def lane_sentences(health: Sequence[Span], leaders: Sequence[Span], every_s: float) -> list[str]:
    """Return the states that lasted longer than one sample: an ordinary change of leader may overlap once."""
    sentences = [
        f"{listed(nodes)} were {'both' if len(nodes) == 2 else 'all'} leader for {duration(round(length_s))}."
        for nodes, length_s in sorted(_together(leaders).items(), key=lambda item: -item[1])
        if length_s > 1.5 * every_s
    ]
    return [*sentences, *_troubles(health, every_s)][:MOST_SENTENCES]


def _together(leaders: Sequence[Span]) -> dict[tuple[str, ...], float]:
    """Return for how long each group of two or more nodes was leader at once."""
    lengths = defaultdict[tuple[str, ...], float](float)
    edges = sorted({at_s for span in leaders for at_s in (span.from_s, span.to_s)})
    for from_s, to_s in pairwise(edges):
        nodes = tuple(sorted({span.node for span in leaders if span.from_s <= from_s < span.to_s}))
        if len(nodes) > 1:
            lengths[nodes] += to_s - from_s
    return lengths


def _troubles(health: Sequence[Span], every_s: float) -> Iterator[str]:
    """Yield how long nodes were in each state other than up; those with the same time share a sentence."""
    for kind, words in STATES.items():
        by_length: dict[int, list[str]] = {}
        for node in dict.fromkeys(span.node for span in health):
            length_s = sum(
                span.to_s - span.from_s for span in health if (span.node, span.kind) == (node, kind)
            )
            if length_s > 1.5 * every_s:
                by_length.setdefault(round(length_s), []).append(node)
        for length_s, nodes in sorted(by_length.items(), reverse=True):
            what = words.format(were="were" if len(nodes) > 1 else "was")
            yield f"{listed(nodes)} {what} for {duration(length_s)}."
