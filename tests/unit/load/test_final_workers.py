# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How many final reads are under way at once."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.final import workers_for


@pytest.mark.parametrize(
    ("reads", "timeout_s", "workers"), [(0, 0, 8), (2000, 30, 8), (30_000, 120, 25), (10**6, 30, 64)]
)
def test_only_many_keys_get_more_workers_and_never_too_many(reads, timeout_s, workers):
    assert workers_for(reads, timeout_s) == workers
