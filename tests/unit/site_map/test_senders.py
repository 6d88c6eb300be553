# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kernel counts what a user sends, and a host names the program behind that."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import site_look
from ansible_collections.foundation.testbed.plugins.module_utils.agent.socket_owners import Owner
from ansible_collections.foundation.testbed.plugins.module_utils.linux.sockets import TCP, Socket
from ansible_collections.foundation.testbed.plugins.module_utils.packets.flow_counters import Count


@pytest.mark.parametrize(("unit", "program"), [("broker.service", "server"), ("other.service", "helper")])
def test_the_sender_is_the_program_of_its_unit_that_has_the_connection(unit, program):
    owners = Mock()
    owners.by_user.return_value = {104: Owner("broker.service", "helper")}
    owners.of_socket.return_value = Owner(unit, "server")
    connection = Socket(TCP, False, "10.0.0.1", 40000, "10.0.0.2", 7000, (1,))
    (sent,) = site_look._sent([Count("104", "10.0.0.2", TCP, 7000, 9)], [connection], owners)
    assert (sent["unit"], sent["program"]) == ("broker.service", program)
