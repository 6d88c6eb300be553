# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Names of nodes for a chart or a sentence, where a full domain name would take too much room."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from ...module_utils.node_names import is_address


def short_names(names: Sequence[str]) -> dict[str, str]:
    """Return the shortest start of each name that ends at a dot and that no other node's name shares."""
    starts = {name: _starts(name) for name in names}
    counts = Counter(start for own in starts.values() for start in own)
    return {name: next((start for start in own if counts[start] == 1), name) for name, own in starts.items()}


def _starts(name: str) -> list[str]:
    if is_address(name):
        return [name]
    parts = name.split(".")
    return [".".join(parts[:count]) for count in range(1, len(parts) + 1)]
