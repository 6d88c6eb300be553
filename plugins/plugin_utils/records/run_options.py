# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How one episode is run, apart from its scenario."""

from __future__ import annotations

from pydantic import BaseModel

from .site_map import Watch


class RunOptions(BaseModel):
    """A stage sets these options. They reach the lab and the engine unchanged, and `run.json` stores them."""

    needs_reset: bool = False
    """Whether the system must be reset before the episode, and after it."""
    runs_alone: bool = False
    """Whether all other labs must be idle meanwhile."""
    exploring: bool = False
    """Whether the episode only looks for failures, so that its faults may come late or in another order."""
    is_cell: bool = False
    """Whether a grid shows the episode's outage, even if no `longest_outage` applies to it."""
    heal_from_s: float | None = None
    """From this second on, the episode's last fault ends as soon as the site serves again."""
    watches: Watch = ""
