# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What only the text of a shell's script can tell: whether its author has reckoned with a failure. Pure.

`a || true` and `a; true` have the same processes. Nothing here makes a job fail; it only excuses a failure
that was seen.
"""

from __future__ import annotations

import re

_COMMENT = re.compile(r"(?m)(^|\s)#.*")
_CONTINUATION = re.compile(r"\\\n|(?<=[|&])[ \t]*\n")


def _statements(source: str) -> list[str]:
    text = _CONTINUATION.sub(" ", _COMMENT.sub("", source))
    return [statement.strip() for statement in re.split(r"\n|;(?!\s*[})])", text) if statement.strip()]


def _has_call(source: str, program: str, before: str = "", after: str = "") -> bool:
    """Return whether a statement names a program between two regular expressions."""
    call = re.compile(rf"{before}(?<![\w.-]){re.escape(program)}(?![\w./-]){after}")
    return any(map(call.search, _statements(source)))


def waives(source: str, program: str) -> bool:
    """Return whether a statement with a program says that its failure does not matter."""
    return _has_call(source, program, after=r".*\|\|\s*((/usr)?(/bin/)?true|:|exit 0)(?![\w-])")


def ignores_result(source: str, program: str) -> bool:
    """Return whether a program is called for its effect alone: no condition asks for its status or output."""
    is_asked = _has_call(source, program, before=r"(\b(if|elif|while|until)\s|\$\(|`).*")
    return _has_call(source, program) and not (is_asked or _has_call(source, program, after=r".*(&&|\|\|)"))


def is_condition(source: str, program: str) -> bool:
    """Return whether more depends on the success of a program."""
    return _has_call(source, program, after=".*&&")


def ends_with_own_test(source: str) -> bool:
    """Return whether the last statement depends on a test that is built into the shell."""
    last = "".join(_statements(source)[-1:])
    return any(is_condition(last, test) for test in ("test", "[", "command", "type", "hash"))


def sees_into_pipes(source: str) -> bool:
    """Return whether a shell learns the status of each part of a pipe."""
    return bool(re.search("pipefail|PIPESTATUS", _COMMENT.sub("", source)))


def sees_into_background(source: str) -> bool:
    """Return whether a shell asks for the status of a child. A bare `wait` does not."""
    return bool(re.search(r"""\bwait +["$%-]""", _COMMENT.sub("", source)))
