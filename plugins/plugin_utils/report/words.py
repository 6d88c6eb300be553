# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Numbers and verdicts as text, the same in the report, the summary and the terminal."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ...module_utils.words import DECIMAL, duration, listed, rounded, size
from ..records.anomaly_kinds import counted
from ..records.detection import Detection
from ..records.results import JudgedCheck, JudgedCriterion, JudgedSteadyState, SteadyStates

NOTHING = "\N{EN DASH}"
VERDICT_WORDS = {"pass": "Passed", "fail": "Failed", "unknown": "Unknown"}
COMPARISON_WORDS = {">=": "at least", "<=": "at most", ">": "above", "<": "below", "==": "exactly"}
COMPARISON_SIGNS = {">=": "≥", "<=": "≤"}
IN_BACKTICKS = re.compile(r"(?<!`)`([^`\n]{1,200})`(?!`)")
Settings = Mapping[str, Mapping[str, Any]]
"""The settings of each client group."""


def is_number(value: Any) -> bool:
    """Whether a value is a number, and not a boolean."""
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def amount(value: Any, unit: str) -> str:
    """Return a value with its unit: ratios in percent, bytes in larger units, missing values as a dash."""
    if not is_number(value):
        return NOTHING
    if unit == "ratio":
        return f"{rounded(value * 100)} %"
    if unit in ("bytes", "bytes/s"):
        return size(value, DECIMAL, 1000.0) + unit.removeprefix("bytes")
    return f"{rounded(value)} {unit}".strip()


def threshold(criterion: JudgedCriterion) -> str:
    """Return the requirement of a criterion, such as ``≥ 90 %``."""
    sign = COMPARISON_SIGNS.get(criterion.comparison, criterion.comparison)
    return f"{sign} {amount(criterion.threshold, criterion.unit)}"


def margin(criterion: JudgedCriterion) -> str:
    """Return how far the measured value is from its threshold; negative if it misses the criterion."""
    if criterion.actual is None:
        return NOTHING
    actual, asked, unit = criterion.actual, criterion.threshold, criterion.unit
    gap = asked - actual if criterion.comparison.startswith("<") else actual - asked
    words = amount(gap, unit) if unit.startswith("bytes") else f"{rounded(gap, '+')} {unit}"
    words = f"{gap * 100:+.3g} points" if unit == "ratio" else words
    return words.strip().replace("-", "\N{MINUS SIGN}")


def steady_rows(
    steady: SteadyStates,
) -> list[tuple[str, JudgedSteadyState | None, JudgedSteadyState | None]]:
    """Return each steady-state condition as text, with its results before and after the run."""
    before = {item.words: item for item in steady.before}
    after = {item.words: item for item in steady.after}
    return [(words, before.get(words), after.get(words)) for words in before | after]


def caught(item: Detection) -> str:
    """Return the share of planted violations that were caught, such as ``95 % (88 to 98)``."""
    low, high = (f"{share * 100:.0f}" for share in item.interval)
    return f"{item.share * 100:.0f} % ({low} to {high})"


def seconds(value: Any, digits: int = 3) -> str:
    """Return a time on the run's axis with fixed digits."""
    return f"{value:.{digits}f}" if is_number(value) else NOTHING


def plainly(figures: Mapping[str, Any]) -> list[str]:
    """Return figures as readable text, with units taken from their names; empty values are left out."""
    return [
        f"{_name(str(name))} {_figure(str(name), value)}"
        for name, value in figures.items()
        if value not in (None, "", [], {})
    ]


def settings_words(settings: Settings) -> list[str]:
    """Return a line for the client groups that have the same settings, such as `n1 and n2: user=app`."""
    groups: dict[str, list[str]] = {}
    for group, own in settings.items():
        groups.setdefault(", ".join(f"{name}={value}" for name, value in own.items()), []).append(group)
    return [text if len(groups) == 1 else f"{listed(groups[text])}: {text}" for text in groups if text]


def _name(name: str) -> str:
    if " " in name:  # it is in words already, as a crash point is
        return name
    for ending in ("_ms", "_s"):
        name = name.removesuffix(ending)
    return name.replace("_", " ")


def _figure(name: str, value: Any) -> str:
    if isinstance(value, Mapping):
        return f"({', '.join(plainly(value))})"
    if isinstance(value, list):
        inner = (", ".join(plainly(item)) if isinstance(item, Mapping) else f"{item}" for item in value)
        return f"({'; '.join(inner)})"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if not is_number(value):
        return f"{value}"
    if name.endswith("_ms"):
        return f"{rounded(value)} ms"
    if name.endswith("_s") and not name.endswith("per_s"):
        return duration(round(value, 3))
    return f"{value:.6g}" if isinstance(value, float) else f"{value}"


def promised(check: JudgedCheck) -> str:
    """Return the weaker promise of a check, and what occurred that it allows; empty without one."""
    if check.promise is None:
        return ""
    return f"\u201c{check.promise}\u201d" + (
        f" (seen and allowed: {counted(check.allowed)})" if check.allowed else ""
    )


def took(seconds: float) -> str:
    """Return a duration in minutes and seconds."""
    minutes, rest = divmod(round(seconds), 60)
    return " ".join([f"{minutes} min"] * bool(minutes) + [f"{rest} s"] * bool(rest or not minutes))
