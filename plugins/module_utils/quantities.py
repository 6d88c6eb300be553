# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grammar of numbers with units, as people type them.

The patterns also go into JSON Schemas, so they use only what Python and JavaScript share. Arithmetic is
decimal, so that 9ms and 9000us are the same float.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Optional

NUMBER = r"(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]{1,3})?"
NUMBER_PATTERN = rf"^\s*[+-]?{NUMBER}\s*$"
PERCENT_PATTERN = rf"^\s*({NUMBER})\s*%\s*$"
# Longer texts are mistakes, and would be slow to match.
_LONGEST = 200


class Units:
    """The units of one quantity: the pattern of each, in any letter case, and its factor.

    With `compound`, a text may have several parts, from the largest unit to the smallest: 1m30s.
    """

    def __init__(self, factors: Mapping[str, float], compound: bool = False, ending: str = ""):
        self._factors = [Decimal(str(factor)) for factor in factors.values()]
        parts = [rf"({NUMBER})\s*(?:{_any_case(unit)})" for unit in factors]
        body = "".join(rf"(?:{part}\s*)?" for part in parts) if compound else f"(?:{'|'.join(parts)})"
        self.pattern = rf"^\s*(?=[0-9.]){body}{_any_case(ending)}\s*$"

    def read(self, text: object) -> Optional[float]:
        """Return the amount in the unit whose factor is 1, or None if the text is no such quantity."""
        match = _match(self.pattern, text)
        if not match:
            return None
        return float(sum(Decimal(part or 0) * factor for part, factor in zip(match.groups(), self._factors)))


def _any_case(pattern: str) -> str:
    return re.sub("[a-z]", lambda letter: f"[{letter[0]}{letter[0].upper()}]", pattern.replace("(", "(?:"))


def _match(pattern: str, text: object) -> Optional[re.Match[str]]:
    return re.match(pattern, text) if isinstance(text, str) and len(text) <= _LONGEST else None


SECONDS = Units(
    {
        "d(ays?)?": 86400,
        "h((ou)?rs?)?": 3600,
        "m(in(ute)?s?)?": 60,
        "s(ec(ond)?s?)?": 1,
        "m(illi)?s(ec(ond)?s?)?": 1e-3,
        "(u|\u00b5|\u03bc|micro)s(ec(ond)?s?)?": 1e-6,
    },
    compound=True,
)
# As for Docker and systemd, every prefix of a size is a power of 1024.
_SIZES = {"b": 1, "ki?b?": 2**10, "mi?b?": 2**20, "gi?b?": 2**30, "ti?b?": 2**40}
BYTES = Units(_SIZES)
BYTES_PER_S = Units(_SIZES, ending="(/s)?")
BITS_PER_S = Units({"bit": 1, "kbit": 1e3, "mbit": 1e6, "gbit": 1e9}, ending="s?(/s)?")


def as_number(value: object) -> object:
    """Return the number in a text such as '1e-3', which YAML 1.1 leaves as text; anything else unchanged."""
    if not _match(NUMBER_PATTERN, value):
        return value
    number = Decimal(str(value).strip())
    return int(number) if number == int(number) and abs(number) < 2**64 else float(number)


def percent(text: object, of: int = 100) -> Optional[float]:
    """Return what a text such as '99.9%' is of a whole, or None if it is no percentage."""
    match = _match(PERCENT_PATTERN, text)
    return float(Decimal(match[1]) * of / 100) if match else None
