# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`ended.json`: what has ended before its planned time. `plan.json` stays as it was compiled."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

from pydantic import BaseModel, Field

from ...module_utils.linux.files import write_json
from ...module_utils.load.schedule import Levels, level_at

NAME = "ended.json"
Instant = Annotated[float, Field(gt=0, allow_inf_nan=False)]


class EarlyEnds(BaseModel):
    """The real ends of the load, and of the faults whose planned length is only a limit."""

    load_s: Instant | None = None
    faults_s: dict[str, Instant] = {}
    has_settled: bool = False
    """Whether the load has ended because the site was whole, and nothing had moved."""

    @classmethod
    def read(cls, folder: Path) -> EarlyEnds:
        """Return the record of a run; raises OSError or ValueError."""
        try:
            return cls.model_validate_json((folder / NAME).read_bytes())
        except FileNotFoundError:
            return cls()
        except ValueError:
            raise ValueError(f"{NAME}, which completes it, is damaged") from None

    def write(self, folder: Path) -> None:
        """Replace the record of a run."""
        write_json(folder / NAME, self.model_dump())


def levels_until(levels: Levels, end_s: float) -> list[list[float]]:
    """Return the levels of a load that ends early. Pure."""
    return [*(list(point) for point in levels if point[0] < end_s), [end_s, level_at(levels, end_s)]]
