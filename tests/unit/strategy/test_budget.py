# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The budget of a search on slow hosts."""

from __future__ import annotations

from types import SimpleNamespace
from unittest.mock import Mock

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import runner, search
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.beginning import new_summary
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import space_of


def test_checking_the_hosts_takes_nothing_from_the_budget(tmp_path, monkeypatch):
    clock = SimpleNamespace(now_s=0.0, monotonic=lambda: clock.now_s)
    monkeypatch.setattr(runner, "time", clock)

    def check_slowly(_samples):
        clock.now_s += 150
        return {}

    space = space_of()
    work = search.Search(space, new_summary(space, (1, 1), 120, ""), tmp_path, Mock())
    work.run(Mock(check=check_slowly), lambda: False)
    assert work.left_s() == 120
