# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tell the missing writes that a store's own settings may have removed from the others. Pure.

Redis evicts the whole set, and a queue expires its messages from the head. Both take the oldest writes, so a
write that an older one has outlived was lost in another way.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from ...module_utils.load.schedule import NS
from ..records.history import Operation
from ..records.plan_load import PlannedLoad
from ..records.read_back import ReadBack, is_among

REMOVING_SETTINGS = {
    "redis": "a maxmemory-policy such as allkeys-lru",
    "amqp": "a policy with message-ttl, max-length or expires",
}
"""By kind of store, the settings that remove values."""


def oldest_missing(read: ReadBack, operations: Sequence[Operation]) -> set[str]:
    """Return the acknowledged values that a read lacks, and that no older value has outlived."""
    missing = []
    first_kept_ns = math.inf
    for write in operations:
        if write.generator not in read.generators or write.outcome != "ok" or write.complete_ns is None:
            continue
        if is_among(write.value, read.found):
            first_kept_ns = min(first_kept_ns, write.complete_ns)
        elif write.complete_ns / NS < read.at_s:
            missing.append(write)
    # Writes that overlap may have reached the store in any order.
    return {write.value for write in missing if write.invoke_ns < first_kept_ns}


def eviction_hint(part: PlannedLoad, read: ReadBack, operations: Sequence[Operation]) -> str:
    """Return a sentence on the settings that could explain a loss, if the read has not shown them at work."""
    settings = REMOVING_SETTINGS.get(part.store.kind) if part.store else None
    if settings and not read.drops and oldest_missing(read, operations):
        return f"The oldest writes are gone, which {settings} can also cause."
    return ""
