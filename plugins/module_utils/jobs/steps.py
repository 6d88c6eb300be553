# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the processes of a job have done, as a tree. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Optional


@dataclass(eq=False)
class Step:
    """One process from a `fork` or an `exec` on. Either begins a child of the step that has called it.

    So each command of a shell is a step that is still that shell, and has the command's pipes and
    redirections. The program is its only child, and both end with the same status.
    """

    name: str
    parent: Optional[Step] = field(default=None, repr=False)
    children: list[Step] = field(default_factory=list)
    source: Optional[str] = None
    """The arguments and the script of a shell; None for any other program."""
    arguments: Sequence[str] = ()
    """Those of a program, without its name. They may hold a password, so they are never reported."""
    wanted_program: str = ""
    """The name of the program that it has last tried to become. If that has worked, it has a child."""
    status: Optional[int] = None
    """None while it runs, and negative after a signal."""
    errors: str = ""
    """The end of what it has written to its standard error, wherever that led."""
    printed: str = ""
    """A part of what it has written to its standard output."""
    prints_to_errors: bool = False
    """Whether both led to the same place, as with `echo ... >&2`."""
    has_last_word: bool = False
    """Whether it has written to either of them since it began its last child."""
    silenced: str = ""
    """The errors that a shell has written itself, but has sent to /dev/null for just one command."""
    input_pipe: str = ""
    output_pipe: str = ""
    is_silenced: bool = False
    """Whether its shell has sent the errors of just this command to /dev/null."""
    is_in_background: bool = False
    has_stored: bool = False
    """Whether it has written to a file or a socket, apart from its messages."""
    has_lost_reader: bool = False
    """Whether it has written to a pipe that was closed, as by `head`."""
    is_unheard: bool = False
    """Whether it has made so many system calls that the later ones were not watched."""

    @property
    def is_shell(self) -> bool:
        """Whether it is a shell, or a copy of one."""
        return self.source is not None

    @property
    def message(self) -> str:
        """What it has said about its trouble, if anything."""
        is_echo = self.is_shell and self.prints_to_errors
        return self.errors.strip() or (self.printed.strip() if is_echo else "")

    @property
    def is_command(self) -> bool:
        """Whether it is the copy of a shell for one of its commands."""
        return self.is_shell and self.parent is not None and self.source is self.parent.source

    @property
    def called(self) -> Step:
        """The program that a shell has called with this command; itself if it is no command."""
        return self.children[-1].called if self.is_command and self.children else self

    @property
    def program(self) -> str:
        """The name by which its shell has called it."""
        return self.called.name

    def begin_child(self, name: str, source: Optional[str]) -> Step:
        """Add a child, and return it."""
        self.has_last_word = False
        self.children.append(Step(name, self, source=source))
        return self.children[-1]

    def walk(self) -> Iterator[Step]:
        """Yield itself and all steps below it, each before its children."""
        waiting = [self]
        while waiting:
            step = waiting.pop()
            yield step
            waiting += reversed(step.children)
