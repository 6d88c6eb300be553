# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read `units` of a `system.yml` where it is a mapping of tiers, such as `{lb: [haproxy], web: [nginx]}`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.faults._process_words import unit
from ...module_utils.mistake import Mistakes, mistakes_in
from ...module_utils.values import many, parse_group_name
from ..inputs.validation import word


def parse_tiers(given: Mapping[Any, Any]) -> dict[str, list[str]]:
    """Return the full names of each tier's units; raises Mistakes."""
    tiers = {}
    problems = []
    for name, units in given.items():
        try:
            tiers[parse_group_name(name)] = [] if units == [] else many(unit)(units)
        except ValueError as error:
            problems += mistakes_in(error, f"units.{word(name)}")
    if problems:
        raise Mistakes(problems)
    return tiers
