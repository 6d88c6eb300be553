# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The netlink messages that start and end a partition, read as the kernel reads them."""

from __future__ import annotations

import struct

from ansible_collections.foundation.testbed.plugins.module_utils.packets.netlink import attributes
from ansible_collections.foundation.testbed.plugins.module_utils.packets.time_window import jump_rules
from hypothesis import given
from hypothesis import strategies as st

JUMPS = {"input": "cut_input", "output": "cut_output"}
INSTANTS = st.integers(0, 2**63)
ACKNOWLEDGE = 4
COMPARISONS = {b"\0\0\0\2": bytes.__lt__, b"\0\0\0\5": bytes.__ge__}


def split(data, length_format):
    """Yield the messages of a batch or the attributes of a list; each starts with its length."""
    while data:
        (length,) = struct.unpack_from(length_format, data)
        yield data[:length]
        data = data[(length + 3) & ~3 :]


def targets_at(batch, now_ns):
    """Return the chain to which each chain jumps at an instant."""
    targets = {}
    for message in list(split(batch, "=I"))[1:-1]:
        rule = attributes(message[20:])
        for expression in (attributes(item[4:]) for item in split(rule[4], "=H")):
            name, data = expression[1], attributes(expression[2])
            if name == b"cmp\0" and not COMPARISONS[data[2]](now_ns.to_bytes(8), attributes(data[3])[1]):
                break
            if name == b"immediate\0":
                targets[rule[2][:-1].decode()] = attributes(attributes(data[2])[2])[2][:-1].decode()
    return targets


@given(INSTANTS, st.integers(1, 10**14), INSTANTS)
def test_the_chains_jump_from_the_first_nanosecond_to_the_last(start_ns, length_ns, any_ns):
    end_ns = start_ns + length_ns
    batch = jump_rules("t", JUMPS, (start_ns, end_ns))
    for now_ns in (max(start_ns - 1, 0), start_ns, end_ns - 1, end_ns, any_ns):
        assert targets_at(batch, now_ns) == (JUMPS if start_ns <= now_ns < end_ns else {})


@given(INSTANTS)
def test_without_a_window_they_always_jump(now_ns):
    assert targets_at(jump_rules("t", JUMPS, None), now_ns) == JUMPS


def test_only_the_last_rule_is_acknowledged_so_that_no_error_hides_behind_a_success():
    flags = [struct.unpack_from("=H", each, 6)[0] for each in split(jump_rules("t", JUMPS, None), "=I")]
    assert [bool(each & ACKNOWLEDGE) for each in flags] == [False, False, True, False]
