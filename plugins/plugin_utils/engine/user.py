# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user of a run, who reads its output and may interrupt it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol


class Output(Protocol):
    """The part of Ansible's display that a run uses."""

    verbosity: int

    def display(self, msg: str, *, screen_only: bool = ..., newline: bool = ...) -> None:
        """Show a text."""

    def warning(self, msg: str) -> None:
        """Show a warning."""


@dataclass(frozen=True)
class User:
    """By default, a user who has no terminal and never interrupts."""

    output: Output
    interrupted: Callable[[], bool] = lambda: False
    enter: Callable[[str], None] = lambda _phase: None
    """Learns when the run is `during` its plan, `ending`, and `after` it: an interrupt does less in each."""
    terminal_size: Callable[[], tuple[int, int] | None] = lambda: None
    quiet: bool = False
