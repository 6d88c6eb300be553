# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a reader left out of a history, and what it assumed. The user is shown both."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field


@dataclass(slots=True)
class Remarks:
    """The remarks on one history."""

    skipped: Counter[str] = field(default_factory=Counter)
    """The number of lines or events that were left out, by what they are."""
    assumed: list[str] = field(default_factory=list)
    doubt: str = ""
    """Why the history cannot pass."""
    contradiction: str = ""
    """Why the history cannot even fail: its own events disagree about what was done."""

    def by_title(self) -> dict[str, str]:
        """Return the remarks as the terminal and the report show them."""
        skipped = "; ".join(f"{what}: {count}" for what, count in self.skipped.items())
        texts = {"Skipped": skipped, "Assumed": "; ".join(self.assumed)}
        return {title: text for title, text in texts.items() if text}
