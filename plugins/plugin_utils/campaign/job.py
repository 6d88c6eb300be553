# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An episode as a lab gets it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..diagnosis.diagnosis import Remedy
from ..records.run_options import RunOptions
from ..records.site_map import SiteMap

ScenarioData = Mapping[str, Any]


@dataclass(frozen=True)
class Job:
    """An episode to run. `about` is the work's own, and stays in the work's process."""

    name: str
    scenario: ScenarioData
    about: Any
    options: RunOptions = field(default_factory=RunOptions)
    plant: bool = False
    """Whether the judge also plants violations, to see whether the checks would notice them."""
    chain: int = 1
    """The most episodes between two resets. Above 1, it continues its lab's chain if that is open."""
    runs_playbooks: bool = False
    only_boots: bool = False
    """Whether the lab boots all hosts of its twin and watches them, instead of running the scenario."""
    site_map: SiteMap | None = None
    """What a run without a fault has shown; it helps to explain a failure."""
    remedies: Sequence[Remedy] = ()
    """A fix that is applied after the reset, and only in a copy."""
