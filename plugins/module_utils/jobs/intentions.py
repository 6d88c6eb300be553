# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What only the text of a shell's script can tell: whether its author has reckoned with a failure. Pure.

`a || true` and `a; true` have the same processes. Nothing here makes a job fail; it only excuses a failure
that was seen.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

_COMMENT = re.compile(r"(?m)(^|\s)#.*")
_CONTINUATION = re.compile(r"\\\n|(?<=[|&])[ \t]*\n")
_QUOTED = re.compile("'[^'\\n]*'" + '|"[^"\\n]*"')
_WAIVER = r".*\|\|\s*((/usr)?(/bin/)?true|:|exit 0)(?![\w-])"
_GREP = r"\b[efz]?grep\b"
_WITHOUT_OUTPUT = re.compile(r"\s(-[A-Za-z]*q|--quiet|--silent)|(?<!2)>\s*/dev/null")


def _statements(source: str) -> list[str]:
    text = _CONTINUATION.sub(" ", _COMMENT.sub("", source))
    return [statement.strip() for statement in re.split(r"\n|;(?!\s*[})])", text) if statement.strip()]


def _has_call(source: str, program: str, before: str = "", after: str = "") -> bool:
    """Return whether a statement names a program between two regular expressions."""
    call = re.compile(rf"{before}(?<![\w.-]){re.escape(program)}(?![\w./-]){after}")
    return any(map(call.search, _statements(source)))


def waives(source: str, program: str, arguments: Sequence[str] = ()) -> bool:
    """Return whether the statement with a program says that its failure does not matter.

    If several statements name the program, those with the most of its `arguments` count.
    """
    calls = [statement for statement in _statements(source) if _has_call(statement, program)]
    shared = [len(set(arguments) & set(re.split(r"""[\s"']+""", call))) for call in calls]
    closest = [call for call, count in zip(calls, shared) if count == max(shared)]
    return any(_has_call(call, program, after=_WAIVER) for call in closest)


def asks_for_result(source: str, program: str) -> bool:
    """Return whether a condition asks for the status or the output of a program."""
    is_in_condition = _has_call(source, program, before=r"(\b(if|elif|while|until)\s|\$\(|`).*")
    return is_in_condition or _has_call(source, program, after=r".*(&&|\|\|)")


def ignores_result(source: str, program: str) -> bool:
    """Return whether a program is called for its effect alone."""
    return _has_call(source, program) and not asks_for_result(source, program)


def can_give_up(source: str) -> bool:
    """Return whether a script has an `exit` of its own with a status that is not 0."""
    return bool(re.search(r"\bexit +[1-9]", _COMMENT.sub("", source)))


def is_condition(source: str, program: str) -> bool:
    """Return whether more depends on the success of a program."""
    return _has_call(source, program, after=".*&&")


def ends_with_own_test(source: str) -> bool:
    """Return whether the last statement depends on a test of the shell itself, such as `[` or `!`."""
    last = "".join(_statements(source)[-1:])
    return any(is_condition(last, test) for test in ("test", "[", "!", "command", "type", "hash"))


def ends_with_filter(source: str) -> bool:
    """Return whether the last command is a `grep` for its lines, and no earlier statement has another."""
    statements = _statements(_QUOTED.sub("''", source))
    command = re.search(rf"(^|\||&&)\s*[\w/]*{_GREP}[^|`)]*$", "".join(statements[-1:]))
    if command is None or _WITHOUT_OUTPUT.search(command[0]) or "&&" in command[0].lstrip("&"):
        return False
    return not any(re.search(_GREP, statement) for statement in statements if statement != statements[-1])


def sees_into_pipes(source: str) -> bool:
    """Return whether a shell learns the status of each part of a pipe."""
    return bool(re.search("pipefail|PIPESTATUS", _COMMENT.sub("", source)))


def sees_into_background(source: str) -> bool:
    """Return whether a shell asks for the status of a child. A bare `wait` does not."""
    return bool(re.search(r"""\bwait +["$%-]""", _COMMENT.sub("", source)))
