# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make a log line readable, and find its level and its template. Pure."""

from __future__ import annotations

import json
import re

from ...module_utils.words import plain

DEBUG, INFO, WARNING, ERROR = LEVELS = ("debug", "info", "warning", "error")
FIELDS = " · "
"""Stands between the message of a structured line and its other fields."""
MARK_WITHIN = 160
"""The characters of a line in which a level is looked for that is not a field."""
_LEFT_OUT = ("ts", "time", "timestamp", "@timestamp", "caller", "stacktrace")
_WORDS = {
    ERROR: "error|err|erro|fatal|ftl|panic|crit|critical|severe|alert|emerg",
    WARNING: "warning|warn|wrn",
    INFO: "info|inf|notice|note|log",
    DEBUG: "debug|dbg|trace|trc",
}
_SIGNS = {ERROR: "EFC", WARNING: "W#", INFO: "IN*", DEBUG: "D.-"}
_LEVEL_OF = {name: level for level in LEVELS for name in (*_WORDS[level].split("|"), *_SIGNS[level].lower())}
_LEVEL_OF |= {"10": DEBUG, "20": DEBUG, "30": INFO, "40": WARNING, "50": ERROR, "60": ERROR}
_ANY = "|".join(_WORDS.values())
_LEVEL_FIELD = re.compile(rf"""(?i)\b(?:level|lvl|severity|levelname)["':= ]+({_ANY})\b""")
# The field of a structured line with a number as in pino, or a letter as in MongoDB.
_SHORT_FIELD = re.compile(r"[·,] (?:level ([1-6]0)|s ([IWEF]))(?:,|$)")
# A level in capitals, in brackets or before a colon; a letter as in glog; a sign as in Redis.
_LEVEL_MARK = re.compile(
    rf"\b({_ANY.upper()})\b|(?i:\[({_ANY})\]|^({_ANY}):)|^([IWEFCND])(?:\d{{4}}| \|) |^\d+:[MSCX] ([#*.-]) "
)
# Where such a mark may start, other than at the start of the line. This is much faster to search for.
_MARK_START = re.compile("|".join([r"\[", *sorted({word[:3] for word in _ANY.upper().split("|")})]))
_TROUBLE_HINTS = ("error", "exception", "panic", "fatal", "traceback", "fail", '" 5')
_TROUBLE = re.compile(
    r"(?i)(error|exception|\bpanic|\bfatal|\btraceback|\bfail(ed|ure)|HTTP/[\d.]+\" 5\d\d)\b"
)
_OWN_TIME = re.compile(
    r"\[?(\d{4}[-/]\d\d[-/]\d\d|\d\d [A-Z][a-z]{2} \d{4})[T ]+\d\d?:\d\d:\d\d([.,]\d+)?"
    r"(Z| UTC| ?[+-]\d\d:?\d\d)?\]? +"
)
# A status, which stays in a template, or any other word.
_WORD = re.compile(r"(?i)(HTTP/[\d.]+\"? \d{3}|(?:status_?)?(?:status|code)[ =:]+\d{1,3})\b|\w+")
_TELLING_FIELD = re.compile(r"(?i)\b(?:error|err|status|status_?code) [^,]*")
_VARIABLE = re.compile(r"\d|^[a-f]{6,}$")
_UUID = re.compile(r"(?i)\b[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}\b")
_VARIABLES = re.compile(r"-?…(\W{1,3}…)*")


def message_first(text: str) -> str:
    """Return a line in JSON as its message and its other fields; any other line unchanged."""
    if not text.startswith("{"):
        return text
    try:
        fields = json.loads(text)
        message = fields.pop("msg" if "msg" in fields else "message")
        others = [
            f"{name} {plain(value) if isinstance(value, (dict, list)) else value}"
            for name, value in fields.items()
            if name not in _LEFT_OUT
        ]
        return f"{message}{FIELDS}{', '.join(others)}"
    except ValueError, LookupError, RecursionError:
        return text


def without_time(text: str) -> str:
    """Return a line without the date and time that its program has put near its start."""
    match = _OWN_TIME.search(text, 0, 60) if text.count(":", 0, 60) >= 2 else None
    return text[: match.start()] + text[match.end() :] if match and match.start() <= 12 else text


def level_of(text: str) -> str:
    """Return the level that a line states; without one, a line that speaks of a failure is a warning."""
    # The expressions are slow, and a log may have millions of lines. So cheap tests come first.
    lower = text.lower()
    has_field = "level" in lower or "lvl" in lower or "severity" in lower
    match = _LEVEL_FIELD.search(text) if has_field else None
    if not match and (has_field or " s " in text):
        match = _SHORT_FIELD.search(text)
    if match := match or _level_mark(text):
        return _LEVEL_OF.get(match[match.lastindex or 0].lower(), INFO)
    has_hint = any(map(lower.__contains__, _TROUBLE_HINTS))
    return WARNING if has_hint and _TROUBLE.search(text.partition(FIELDS)[0]) else INFO


def _level_mark(text: str) -> re.Match[str] | None:
    match = _LEVEL_MARK.match(text, 0, MARK_WITHIN)
    position = 1
    while not match and (start := _MARK_START.search(text, position, MARK_WITHIN)):
        match = _LEVEL_MARK.match(text, start.start(), MARK_WITHIN)
        position = start.start() + 1
    return match


def template_of(text: str) -> str:
    """Return the message, error and status of a line, with `…` for numbers, addresses and identifiers."""
    message, _mark, fields = text.partition(FIELDS)
    message = _UUID.sub("…", FIELDS.join([message, *_TELLING_FIELD.findall(fields)]))
    masked = _WORD.sub(lambda word: "…" if not word[1] and _VARIABLE.search(word[0]) else word[0], message)
    return " ".join(_VARIABLES.sub("…", masked).split())[:200]
