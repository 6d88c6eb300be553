# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How many planted violations the checks of a run noticed."""

from __future__ import annotations

import math

from pydantic import BaseModel, computed_field


class Detection(BaseModel):
    """How many planted violations of one type were noticed."""

    violation: str
    planted: int
    caught: int

    @property
    def share(self) -> float:
        """The share of the violations that were noticed."""
        return self.caught / self.planted

    @computed_field  # type: ignore[prop-decorator]
    @property
    def interval(self) -> tuple[float, float]:
        """The 95 % confidence interval of the share (Wilson, 1927)."""
        z, planted = 1.96, self.planted
        middle = self.caught + z * z / 2
        spread = z * math.sqrt(self.caught * (planted - self.caught) / planted + z * z / 4)
        low, high = ((middle + side * spread) / (planted + z * z) for side in (-1, 1))
        return round(max(low, 0.0), 4), round(min(high, 1.0), 4)
