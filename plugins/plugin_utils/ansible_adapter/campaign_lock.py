# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lock on an inventory that a campaign holds, until the process of every one of its labs has ended."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ...module_utils.lab.command import LabError
from ...module_utils.waiting import wait_until
from ..campaign.turns import try_to_lock

CLEANING_UP_S = 90.0


class CampaignIsRunning(LabError):
    """Another campaign has the cluster."""


@contextlib.contextmanager
def campaign_lock(
    variables: Mapping[str, Any], say: Callable[[str], None], interrupted: Callable[[], bool]
) -> Iterator[None]:
    """Hold the lock; raises CampaignIsRunning."""
    source = os.open(variables["ansible_inventory_sources"][0], os.O_RDONLY)
    try:
        if not try_to_lock(source):
            say("Waiting for another campaign on this cluster, which may be cleaning up.")
            wait_until(lambda: interrupted() or try_to_lock(source), CLEANING_UP_S)
        if not try_to_lock(source):
            raise CampaignIsRunning("Another campaign is running on this cluster.")
        yield
    finally:
        os.close(source)


def await_campaigns(
    variables: Mapping[str, Any], say: Callable[[str], None], interrupted: Callable[[], bool]
) -> None:
    """Wait until no campaign has the cluster; raises CampaignIsRunning."""
    with campaign_lock(variables, say, interrupted):
        pass
