# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Show the progress of a campaign: in place on a terminal, or else a line now and then."""

from __future__ import annotations

import time
from collections.abc import Sequence

from ..engine.live_view import over
from ..engine.user import User

FRAME_EVERY_S, LINES_EVERY_S = 1.0, 20.0


class Live:
    """The lines at the end of the output."""

    def __init__(self, user: User):
        self._user, self._drawn, self._shown_s = user, 0, time.monotonic()

    @property
    def redraws(self) -> bool:
        """Whether the state is shown in place."""
        return bool(self._user.terminal_size())

    @property
    def is_due(self) -> bool:
        """Whether it is time to show the state again."""
        return time.monotonic() - self._shown_s >= (FRAME_EVERY_S if self.redraws else LINES_EVERY_S)

    def show(self, lines: Sequence[str]) -> None:
        """Show the present state, if that is due."""
        size = self._user.terminal_size()
        if not self.is_due:
            return
        self._shown_s = time.monotonic()
        if size:
            self._draw([line[: size[0] - 1] for line in lines[: size[1] - 1]])
        else:
            self._user.output.display(f"  {' | '.join(lines)}")

    def say(self, text: str) -> None:
        """Show a line that stays."""
        self.clear()
        self._user.output.display(text)

    def clear(self) -> None:
        """Remove the state from the terminal, unless the words of an interrupt have come below it."""
        if self._drawn and not self._user.interrupted():
            self._draw([])

    def _draw(self, lines: Sequence[str]) -> None:
        frame = over(self._drawn, "".join(f"{line}\n" for line in lines))
        self._user.output.display(frame, screen_only=True, newline=False)
        self._drawn = len(lines)
