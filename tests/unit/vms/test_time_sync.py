# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a virtual machine reads its hypervisor's clock, and when it steps or slews its own."""

from __future__ import annotations

import struct

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.time_sync import (
    choose_correction,
    nearest_instant_ns,
)
from ansible_collections.foundation.testbed.plugins.module_utils.packets import icmp
from hypothesis import example, given
from hypothesis import strategies as st

TOKEN, HALF_A_DAY_MS = b"abcd", icmp.DAY_MS // 2


def ip_packet(message, header_words=5):
    return bytes([0x40 | header_words]) + bytes(4 * header_words - 1) + message


def timestamp_reply(day_ms, token=TOKEN, kind=icmp.TIMESTAMP_REPLY):
    return icmp.request(kind, token + struct.pack("!III", 0, day_ms, day_ms))


@given(st.integers(0, icmp.DAY_MS - 1), st.integers(5, 15))
def test_a_reply_gives_the_time_of_day_whatever_the_length_of_the_ip_header(day_ms, header_words):
    assert icmp.checksum(timestamp_reply(day_ms)) == 0
    assert icmp.parse_timestamp(ip_packet(timestamp_reply(day_ms), header_words), TOKEN) == day_ms


@pytest.mark.parametrize(
    "message",
    [
        timestamp_reply(1, token=b"late"),
        timestamp_reply(1, kind=icmp.ECHO),
        timestamp_reply(2**31 + 1),  # RFC 792: the highest bit marks a time that is not UTC
        timestamp_reply(1)[:-1],
    ],
)
def test_any_other_packet_is_ignored(message):
    assert icmp.parse_timestamp(ip_packet(message), TOKEN) is None


@given(st.integers(10**18, 4 * 10**18), st.integers(-HALF_A_DAY_MS + 1, HALF_A_DAY_MS - 1))
@example(20_000 * icmp.DAY_MS * 10**6, -1000)
@example(20_000 * icmp.DAY_MS * 10**6 - 1, 1000)
def test_a_time_of_day_gets_the_right_date_even_around_midnight(true_ns, wrong_ms):
    day_ms = true_ns // 10**6 % icmp.DAY_MS
    assert abs(nearest_instant_ns(day_ms, true_ns + wrong_ms * 10**6) - true_ns) <= 10**6 // 2


@pytest.mark.parametrize(
    ("offset_ms", "error_ms", "correction"),
    [
        (1000, 1, "step"),
        (-25, 1, "step"),
        (-15, 1, "slew"),
        (100, 90, "slew"),
        (1.2, 0.3, "none"),
        (400, 400, "none"),
    ],
)
def test_only_a_clock_that_is_far_off_for_certain_is_stepped(offset_ms, error_ms, correction):
    assert choose_correction(offset_ms, error_ms) == correction
