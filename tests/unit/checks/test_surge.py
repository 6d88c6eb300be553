# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The generator of an overload fits into the memory of its host."""

from asyncio import sslproto

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks import surge

GIB = 2**30


@pytest.mark.parametrize("memory_bytes", [GIB // 4, GIB, 64 * GIB])
def test_the_buffers_of_tls_leave_half_of_the_memory(memory_bytes):
    connections = surge.most_in_flight(has_tls=True, memory_bytes=memory_bytes)
    assert 100 < connections <= surge.MAX_IN_FLIGHT
    assert connections * sslproto.SSLProtocol.max_size < memory_bytes / 2


@pytest.mark.parametrize(("has_tls", "memory_bytes"), [(False, GIB), (True, None)])
def test_otherwise_it_has_all_connections(has_tls, memory_bytes):
    assert surge.most_in_flight(has_tls, memory_bytes) == surge.MAX_IN_FLIGHT
