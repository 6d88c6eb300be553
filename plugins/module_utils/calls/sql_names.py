# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name SQL statements by their verb and their table, without any value. Pure."""

from __future__ import annotations

import re

# A text may be cut off anywhere, so nothing needs its closing mark.
_COMMENTS = r"--[^\n]*|/\*.*?(?:\*/|\Z)"
_WITH_ESCAPES = r"'(?:[^'\\]|\\.)*'?"
_DOLLAR_QUOTED = r"(?P<tag>\$(?!\d)\w*\$).*?(?:(?P=tag)|\Z)"
POSTGRESQL = re.compile(
    rf"{_COMMENTS}|\b[Ee]{_WITH_ESCAPES}|'[^']*'?|{_DOLLAR_QUOTED}|\"(?P<name>[^\"]*)\"?", re.S
)
MYSQL = re.compile(rf'{_COMMENTS}|#[^\n]*|{_WITH_ESCAPES}|"(?:[^"\\]|\\.)*"?|`(?P<name>[^`]*)`?', re.S)
"""The comments, strings and quoted names of each dialect."""

_TABLE = r"(?:ONLY\s+)?([A-Za-z_][\w.]*)"
_WRITE = re.compile(
    rf"(?<!FOR )(?<!KEY )\b(INSERT|REPLACE|MERGE|UPDATE|DELETE|CALL|COPY)\s+(?:IGNORE\s+)?"
    rf"(?:(INTO|FROM)\s+)?{_TABLE}",
    re.I | re.A,
)
_READ = re.compile(rf"\bFROM\s+{_TABLE}", re.I | re.A)
_VERB = re.compile(r"[\s(]*([A-Za-z]{2,12})\b")


def statement_names(text: str, dialect: re.Pattern[str]) -> list[str]:
    """Return a name such as `INSERT INTO orders` for each statement of a text."""
    bare = dialect.sub(lambda token: token["name"] or " ", text)
    return list(filter(None, (_name(" ".join(statement.split())) for statement in bare.split(";"))))


def _name(statement: str) -> str:
    first = _VERB.match(statement)
    if not first:
        return ""
    verb = first[1].upper()
    write = _WRITE.search(statement) if verb == "WITH" else _WRITE.match(statement)
    if write:
        words = " ".join(filter(None, write.group(1, 2))).upper()
        return f"{words} {_table(write[3])}"
    if verb in ("SELECT", "WITH") and (read := _READ.search(statement)):
        return f"SELECT FROM {_table(read[1])}"
    return verb


def _table(name: str) -> str:
    return re.sub(r"\d+", "*", name)
