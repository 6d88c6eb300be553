# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A service is started for a check only if a connection to its socket would have started it."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux import service_units, socket_activation
from ansible_collections.foundation.testbed.plugins.module_utils.linux.service_units import parse_show

WAITING = {"ActiveState": "inactive", "TriggeredBy": "app.socket", "UnitFileState": "disabled"}


@pytest.mark.parametrize(
    ("service", "socket", "managed", "is_woken"),
    [
        ({}, "active", (), True),
        ({"ActiveState": "failed", "UnitFileState": "static"}, "active", (), True),
        ({}, "inactive", (), False),
        ({}, "failed", (), False),
        ({}, "active", ["app.service"], False),
        ({"UnitFileState": "enabled"}, "active", (), False),
        ({"ActiveState": "active"}, "active", (), False),
        ({"Job": "7"}, "active", (), False),
        ({"TriggeredBy": "app.timer"}, "active", (), False),
    ],
)
def test_only_a_service_that_is_left_to_a_listening_socket_is_woken(
    monkeypatch, service, socket, managed, is_woken
):
    def show(names):
        units = (WAITING | service if name == "app.service" else {"ActiveState": socket} for name in names)
        blocks = ("\n".join(f"{key}={value}" for key, value in unit.items()) for unit in units)
        return parse_show("\n\n".join(blocks))

    started = []
    monkeypatch.setattr(service_units, "show", show)
    monkeypatch.setattr(service_units, "properties", lambda _unit, _names: WAITING | service)
    monkeypatch.setattr(service_units, "start", started.extend)
    monkeypatch.setattr(socket_activation, "managed_units", lambda: set(managed))
    monkeypatch.setattr(socket_activation, "WATCH_S", 0.0)
    assert socket_activation.wake(["app.service"]) == started == (["app.service"] if is_woken else [])
