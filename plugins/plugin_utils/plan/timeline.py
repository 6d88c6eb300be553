# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the test commands of one run, by the rules of Antithesis's test templates. Pure."""

from __future__ import annotations

import random
from collections.abc import Sequence

from ...module_utils.checks.templates import (
    ANYTIME,
    DRIVERS,
    EVENTUALLY,
    FINALLY,
    FIRST,
    FOLDER,
    PARALLEL,
    SERIAL,
    SINGLETON,
    prefix_of,
)

Placed = tuple[str, str]
"""A node, and one of its test commands."""


def having(commands: Sequence[Placed], *prefixes: str) -> list[Placed]:
    """Return the commands with one of these prefixes."""
    return [each for each in commands if prefix_of(each[1]) in prefixes]


def draw_timeline(commands: Sequence[Placed], seed: int) -> list[Placed]:
    """Return commands of one template that may be in one run; raises ValueError if none can be the load.

    Nodes do not talk to each other during a run, so a serial driver takes turns only with its own node's.
    """
    dice = random.Random(seed)
    if not (names := sorted({_template(each) for each in having(commands, *DRIVERS, ANYTIME)})):
        raise ValueError(f"no folder of {FOLDER} has a driver or an anytime_ command")
    name = dice.choice(names)
    own = sorted(each for each in commands if _template(each) == name)

    def one_of(*prefixes: str) -> list[Placed]:
        return [dice.choice(fitting)] if (fitting := having(own, *prefixes)) else []

    drivers = one_of(*DRIVERS)
    if having(drivers, SERIAL):
        drivers = [each for each in having(own, SERIAL, PARALLEL) if each[0] == drivers[0][0]]
    elif not having(drivers, SINGLETON):
        drivers = having(own, PARALLEL)
    return [*one_of(FIRST), *drivers, *having(own, ANYTIME), *one_of(EVENTUALLY, FINALLY)]


def _template(command: Placed) -> str:
    return command[1].partition("/")[0]
