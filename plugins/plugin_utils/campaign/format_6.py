# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the findings of releases up to 0.15.0, which stored a failure only as one text. Pure."""

from __future__ import annotations

import re

from ..records.kind import Kind


def headline_and_output(kind: str, sentence: str) -> tuple[str, str]:
    """Return the first sentence of a finding's text, and what its check has found."""
    if Kind.read(kind).is_of_check:
        headline, _label, output = sentence.partition(" It found: ")
        return headline, output
    return re.split(r"(?<=\.) ", sentence, maxsplit=1)[0], ""
