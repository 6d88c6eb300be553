# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""systemd stops units in the order of their dependencies, so one may still run when its fault ends."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _process_units
from ansible_collections.foundation.testbed.plugins.module_utils.linux import service_units

UNIT = "pool.service"


@pytest.mark.parametrize(("has_job", "started"), [(True, [UNIT]), (False, [])])
def test_the_heal_starts_a_running_unit_only_if_a_job_still_waits_for_it(monkeypatch, has_job, started):
    state = service_units.UnitState(UNIT, "loaded", "active", "running", 403, 1, "", 0.0, has_job)
    start = Mock()
    monkeypatch.setattr(service_units, "show", lambda names: [state for _name in names])
    monkeypatch.setattr(service_units, "systemctl", Mock())
    monkeypatch.setattr(service_units, "start", start)
    monkeypatch.setattr(_process_units, "managed_units", set)
    _process_units.start_again({"units": {UNIT: True}, "hold": False}, [])
    assert [name for call in start.call_args_list for name in call.args[0]] == started
