# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A registry: register, look up and unregister names, with owners that are unique in a run."""

from __future__ import annotations

from typing import Any, Optional

from ansible_collections.foundation.testbed.plugins.module_utils.model import (
    CAS,
    READ,
    WRITE,
    Effect,
    ValueModel,
)
from ansible_collections.foundation.testbed.plugins.module_utils.workload import Refusal, Workload


class RegistryModel(ValueModel):
    """The owner of one name, None if it is free; a refusal includes the current owner."""

    can_delete = True

    def effect(self, operation: Any) -> Optional[Effect]:
        """Return the effect of an operation on a name."""
        done, open_ = operation.outcome == "ok", operation.outcome == "info"
        owner, error = operation.value, operation.error
        if operation.f == "lookup":
            return Effect(READ, expect=owner) if done else None
        if operation.f == "register":
            if done or open_:
                return Effect(CAS, None, owner)
            return Effect(READ, expect=owner) if error == "already_registered" else None
        if operation.f != "unregister":
            raise ValueError(f"given the operation {operation.f!r}; allowed: lookup, register, unregister")
        if done:
            return Effect(CAS, owner, None)
        if open_:  # it may remove any owner
            return Effect(WRITE, new=None)
        return Effect(READ, expect=None) if error == "not_found" else None


class Registry(Workload):
    """Each key is a name that has one owner, an integer, or none.

    - `lookup`: takes null; returns the owner or null
    - `register`: takes the owner; if the name is taken, it fails with `already_registered` and the current
      owner as value
    - `unregister`: takes null; returns the previous owner, or fails with `not_found`
    """

    mix = {"lookup": 0.5, "register": 0.3, "unregister": 0.2}
    read_only = frozenset({"lookup"})
    returns_value = frozenset(mix)
    refusals = frozenset({"already_registered", "not_found"})
    final_read = "lookup"
    can_be_chained = True
    criteria = {"linearizable-registry": "Names whose history is not linearizable."}
    model = RegistryModel()

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Give every registration a unique owner."""
        return f, self.unique(number) if f == "register" else None

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Register a name, unregister it, or look it up."""
        if f == "register":
            return (value, value) if state is None else (state, Refusal("already_registered", state))
        if f == "unregister":
            return None, Refusal("not_found") if state is None else state
        return state, state


WORKLOAD = Registry
