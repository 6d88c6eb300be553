# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find in the steps of a job what its status hides, and what its status overstates. Pure.

A status that reaches a program or a script is that one's to handle. Three failures reach nobody, or are never
meant: a command that is not found, an early part of a pipe, and a child in the background.
"""

from __future__ import annotations

import re
import signal
from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple, Optional

from . import intentions
from .steps import Step

NOT_STARTED = (126, 127)
"""The statuses of a shell, and of programs such as `nice`, for a command that they cannot run."""
CRASHES = (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGABRT)
LOOKERS = ("ls", "stat")
"""With its errors silenced, such a program only asks whether a file exists."""
NARRATORS = ("run-parts", "time")
"""These report on any command after it, and pass its status on."""
_NOT_FOUND_BY_DASH = re.compile(r"(?m)^.*?: \d+: (?:eval: )?([^:\n]+): (?:not found|Permission denied)$")
_NOT_STARTED = re.compile(r"""[:'\u2018] ?([^\s:'\u2018\u2019]+)['\u2019]?: [^:]+$""")
_TROUBLE = re.compile(r"(?i)error|fail|fatal|cannot|could not|unable")


class Failure(NamedTuple):
    """A failure inside a job."""

    clause: str
    message: str
    """Empty only if the process was not heard to its end."""
    missing: str = ""
    """The command that could not be started."""


def hidden_failures(root: Step) -> Iterator[Failure]:
    """Yield the failures below a step that nothing has handled."""
    for step in root.walk():
        yield from _missing_commands(step)
        if step.name == "logrotate" and step.status == 0:
            yield from _skipped_rotations(step)
        for place, child in enumerate(step.children):
            for failure in _unseen_failure(step, place):
                if not intentions.waives(step.source or "", child.program, child.called.arguments):
                    yield failure


def _unseen_failure(step: Step, place: int) -> Iterator[Failure]:
    """Yield the failure of one child of a step, if its status is lost in a pipe or in the background."""
    child = step.children[place]
    if not _has_failed_by_itself(child) or _only_looks(child):
        return
    if readers := _readers(child, step.children[place + 1 :]):
        if _is_lost_in_pipe(step, child, readers):
            yield from _with_message(child, "in a pipe", _printed_trouble(child))
    elif child.is_in_background and not intentions.sees_into_background(step.source or ""):
        yield from _with_message(child, "in the background", _printed(child))


def message_of(step: Step) -> str:
    """Return the message that best explains why a step has failed: that of its last command, or its own."""
    if step.status and -step.status in CRASHES and not step.message:
        return f"{step.program} was killed by {signal.Signals(-step.status).name}"
    if step.status in NOT_STARTED and step.silenced and not step.errors:
        return step.silenced.strip()
    failed = [child for child in reversed(step.children) if child.status]
    of_children = next(filter(None, map(message_of, failed)), "")
    has_last_failed = bool(failed) and failed[0] is step.children[-1]
    return (of_children or step.message) if has_last_failed else (step.message or of_children)


def _printed(step: Step) -> str:
    return "".join(one.printed for one in step.walk() if one.status).strip()


def _printed_trouble(part: Step) -> str:
    """Return the last line of a part of a pipe if that is a message, as with `backup | logger`, not data."""
    line = _printed(part).rpartition("\n")[2]
    return line if " " in line and _TROUBLE.search(line) and part.program != "diff" else ""


def _has_given_up(step: Step) -> bool:
    """Return whether a step has ended with a complaint of its own, and not just with its last command."""
    if step.source is None:
        return step.has_last_word and step.name not in NARRATORS
    return step.has_last_word and intentions.can_give_up(step.source)


def _only_looks(command: Step) -> bool:
    return command.is_silenced and command.program in LOOKERS


def was_told_no(step: Step) -> bool:
    """Return whether a step has failed only because a silent test before `&&` has said no."""
    while step.status:
        last = step.children[-1] if step.children and step.children[-1].status else None
        if last is None:  # a test that is built into the shell, if any
            is_quiet_no = step.status == 1 and not step.errors
            return is_quiet_no and intentions.ends_with_own_test(step.source or "")
        if _has_given_up(step):
            return False
        is_condition = last.is_command and intentions.is_condition(step.source or "", last.program)
        if is_condition and (_only_looks(last) or _is_silent_test(step, last)):
            return True
        step = last
    return False


def has_found_nothing(step: Step) -> bool:
    """Return whether a step has failed only because a last `grep` has let no line through.

    That is how a job keeps cron from sending mail: `backup 2>&1 | grep -v harmless`.
    """
    while step.status == 1 and step.children and not _has_given_up(step):
        *earlier, last = step.children
        if _is_empty_grep(last) and intentions.ends_with_filter(step.source or ""):
            feeders = takewhile(lambda one: one.output_pipe, reversed(earlier))
            return all(_is_empty_grep(one) or not _has_failed_by_itself(one) for one in feeders)
        step = last
    return False


def _is_empty_grep(step: Step) -> bool:
    return step.status == 1 and step.program.endswith("grep") and not message_of(step)


def _is_silent_test(shell: Step, test: Step) -> bool:
    """A test changes nothing, and prints at most its answer, such as `inactive`."""
    steps = list(test.walk())
    answer = "".join(step.printed for step in steps).strip()
    feeders = [one for one in shell.children if test.input_pipe and one.output_pipe == test.input_pipe]
    has_broken_input = any(
        _has_failed_by_itself(one) and message_of(one) and not one.is_silenced for one in feeders
    )
    has_acted = any(step.message or step.has_stored or step.is_unheard for step in steps)
    is_answer = "\n" not in answer and not _TROUBLE.search(answer)
    return 0 < (test.status or 0) < min(NOT_STARTED) and is_answer and not (has_acted or has_broken_input)


def _has_failed_by_itself(step: Step) -> bool:
    """One that was told to end, or whose reader has had enough, has not."""
    if not step.status or any(one.has_lost_reader for one in step.walk()):
        return False
    ending_signal = -step.status if step.status < 0 else step.status - 128
    return ending_signal not in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGKILL)


def _with_message(step: Step, place: str, printed: str) -> Iterator[Failure]:
    message = message_of(step) or printed
    if message or any(one.is_unheard for one in step.walk()):
        yield Failure(f"{step.program} fails {place}, where nothing sees its status {step.status}", message)


def _is_lost_in_pipe(shell: Step, part: Step, readers: Sequence[Step]) -> bool:
    has_pipe_failed = readers[-1].status != 0
    is_only_searched = readers[-1].program.endswith("grep") and not readers[-1].called.has_last_word
    if has_pipe_failed or is_only_searched or intentions.sees_into_pipes(shell.source or ""):
        return False
    if not part.is_silenced:
        return True
    # `ls *.old 2>/dev/null | xargs -r rm` expects its error, but an empty dump in a file is never meant.
    has_delivered = any(step.printed for step in part.walk())
    return not has_delivered and any(step.has_stored for reader in readers for step in reader.walk())


def _readers(part: Step, later: Sequence[Step]) -> list[Step]:
    """Return the further parts of a pipe."""
    readers = []
    for step in later:
        if not part.output_pipe or step.input_pipe != part.output_pipe:
            break
        readers.append(step)
        part = step
    return readers


def _missing_commands(step: Step) -> Iterator[Failure]:
    """dash reports a missing command itself. Other shells do so in a child, and `nice` in its place."""
    errors = step.silenced + step.errors
    lines = {match[1]: match[0] for match in _NOT_FOUND_BY_DASH.finditer(errors) if step.is_shell}
    if not lines and step.status in NOT_STARTED and not step.children:
        last_line = errors.strip().rpartition("\n")[2]
        named = _NOT_STARTED.search(last_line)
        lines = {named[1] if named else step.name: last_line} if last_line else {}
    if lines and _is_seen_by_a_program(step):
        return
    if not lines and (command := _named_but_not_started(step)):
        lines = {command: errors.strip()}
    for command, line in lines.items():
        name = command.rpartition("/")[2]
        shells = [one for one in _up_to_script(step) if one.source is not None]
        source = (shells[0].source or "") if shells else ""
        is_silenced = line in step.silenced or any(one.is_silenced for one in _up_to_script(step))
        is_probe = is_silenced and not intentions.ignores_result(source, name)
        if is_probe or intentions.waives(source, name):
            continue
        is_redirection = command.startswith("cannot ")  # as in `cannot create /var/log/job.log`
        if not is_redirection:
            yield Failure(f"the command {command} cannot be started", line, command)
        elif not intentions.asks_for_result(source, name):
            yield Failure(f"its shell {command}", line)


def _named_but_not_started(step: Step) -> str:
    """Return the command that a job has given to a program such as `flock` or `find`, if it cannot start.

    A program that only looks for an optional helper does so silently.
    """
    has_complained = bool(step.status and step.errors) and not step.children
    if step.is_shell or step.parent is None or not (step.wanted_program and has_complained):
        return ""
    return next((one for one in step.parent.arguments if one.rpartition("/")[2] == step.wanted_program), "")


def _up_to_script(step: Step) -> Iterator[Step]:
    """Yield a step and its ancestors, as far as the first that is a shell."""
    current: Optional[Step] = step
    while current:
        yield current
        current = None if current.is_shell else current.parent


def _is_seen_by_a_program(step: Step) -> bool:
    """Return whether a status has reached systemd, or a program that is no shell and has coped."""
    current: Optional[Step] = step
    while current and current.status:
        current = current.parent
    return current is None or not current.is_shell


def _skipped_rotations(logrotate: Step) -> Iterator[Failure]:
    """logrotate ends with status 0 after it has ignored a file, as one that its group may write."""
    if errors := re.findall(r"(?m)^error: Ignoring .*", logrotate.errors):
        yield Failure("logrotate ignores a file, so its logs are never rotated", "\n".join(errors))
