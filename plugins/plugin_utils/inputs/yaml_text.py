# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write users' texts as YAML, for proposed files and for advice. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable

import yaml

_PLAIN = re.compile(r"[\w/.@=-][\w/.@=+-]*", re.ASCII)


def scalar(value: object) -> str:
    """Return a text as YAML that stays the same text, also inside brackets."""
    text = str(value)
    is_plain = _PLAIN.fullmatch(text) and text[0] not in "@=" and text not in ("-", "---", "...")
    if is_plain and yaml.resolver.Resolver().resolve(yaml.ScalarNode, text, (True, False)).endswith(":str"):
        return text
    return yaml.safe_dump(text, default_style='"', width=10**6, allow_unicode=True).rstrip("\n")


def flow_list(values: Iterable[object]) -> str:
    """Return texts as a YAML list on one line."""
    return f"[{', '.join(map(scalar, values))}]"
