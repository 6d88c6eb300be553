# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A service of a Compose application stays down for its `restart`."""

from __future__ import annotations

import math

from ....module_utils.oci.installed import UNIT as CONTAINER_UNIT
from .. import places
from ..diagnosis import Diagnosis, Topic
from ..down_unit import DownUnit, end_words

ADVICE = "Give it `restart: unless-stopped`."


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a node's own container that has ended, or whose node has booted, and that nothing starts."""
    policy = down.facts.restart
    if down.unit != CONTAINER_UNIT or policy not in ("no", "on-failure"):
        return None
    ended = down.last_exit
    if ended is None and down.booted_s is not None and down.facts.started_us == "0":
        event = "a boot"
        limit = "starts it only if it has failed at the shutdown, and has restarts left"
    elif ended and ended.result and not ended.asked:
        event = end_words(ended)
        limit = "does not cover that" if ended.result == "success" else "has used up its restarts"
    else:
        return None
    # Only the look before a heal proves that a failing container was not about to be restarted.
    may_be_in_crash_loop = ended and ended.result != "success" and math.isinf(down.until_s)
    if policy == "on-failure" and may_be_in_crash_loop:
        return None
    reason = '`restart:` is missing, or is "no"' if policy == "no" else f"`restart: on-failure` {limit}"
    definitions = (one for one in down.scene.origins if (one.host, one.verb) == (down.node, "defined"))
    return Diagnosis(
        title=f"{down.name} stays down after {event}",
        cause=f"{down.name} not restarted",
        why=[f"Nothing started {down.name} after {event}: {reason}.", ADVICE],
        log=down.first_error if ended and ended.result == "exit-code" else "",
        where=list(map(places.origin_line, definitions)),
        topic=Topic.NOT_RESTARTED,
        unrestarted=down.as_unrestarted,
    )
