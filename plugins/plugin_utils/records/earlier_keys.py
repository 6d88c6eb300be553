# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`earlier.json`: the keys of earlier episodes that an episode reads again, and what they must hold."""

from __future__ import annotations

from typing import Any

from pydantic import BaseModel, TypeAdapter

from .plan_load import PlannedLoad
from .plan_values import Name

NAME = "earlier.json"


class EarlierKeys(BaseModel):
    """Keys that one workload wrote in one episode; `load` is its first generator."""

    episode: Name
    namespace: str
    load: PlannedLoad
    keys: dict[str, tuple[int, Any]]
    """For each key, a `Kept` of `module_utils/retention.py`."""


EARLIER = TypeAdapter(list[EarlierKeys])


class EarlierKey(BaseModel):
    """One of these keys."""

    episode: str
    workload: str
    key: str

    @property
    def name(self) -> str:
        """Its name in the results."""
        return f"{self.episode}/{self.key}"


class Lacking(EarlierKey):
    """An answer that lacks something."""

    node: str | None
    value: Any
    invoke_ns: int
    complete_ns: int


class EarlierReads(BaseModel):
    """`earlier` of a generator in `load.json`."""

    reads: int
    unread: list[EarlierKey]
    lacking: list[Lacking]
    still_arriving: bool
