# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How long a host may stay silent. A standing agent that is working sends a heartbeat."""

from __future__ import annotations

# Seconds between two looks at whether the user has interrupted.
HEED_S = 0.1
# Seconds of silence from an agent that has answered before, and from a host that has yet to start one.
AGENT_S, LOGIN_S = 30.0, 120.0
# The same after an interrupt; and for a look at the progress, which only keeps the faults from ending.
HURRIED_AGENT_S, HURRIED_LOGIN_S, HURRIED_LOOK_S = 5.0, 20.0, 2.0


def silence_s(task: str, has_answered: bool, interrupted: bool) -> float:
    """Return for how long a host may send nothing while a task is pending."""
    if not interrupted:
        return AGENT_S if has_answered else LOGIN_S
    if task == "progress":
        return HURRIED_LOOK_S
    return HURRIED_AGENT_S if has_answered else HURRIED_LOGIN_S
