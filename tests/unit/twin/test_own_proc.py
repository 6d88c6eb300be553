# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.module_utils.linux.own_limits import key_of
from ansible_collections.foundation.testbed.plugins.module_utils.linux.own_proc import cpuinfo, meminfo
from hypothesis import given
from hypothesis import strategies as st

MIB = 2**20
MACHINE = "MemTotal: 8388608 kB\nMemFree: 4194304 kB\nSwapTotal: 999 kB\nSlab: 5 kB\nHugepagesize: 2048 kB\n"
PROCESSORS = "".join(
    f"processor\t: {number}\nphysical id\t: {number // 4}\nsiblings\t: 4\ncore id\t\t: {number // 2}\n"
    "cpu cores\t: 2\nflags\t\t: sse\n\n"
    for number in range(8)
)


def test_memory_is_that_of_the_control_group_in_both_versions():
    old = f"cache 0\ninactive_file 0\ntotal_cache {30 * MIB}\ntotal_inactive_file {20 * MIB}\n"
    new = f"file {30 * MIB}\ninactive_file {20 * MIB}\n"
    text = meminfo(MACHINE, 512 * MIB, 100 * MIB, old)
    assert text == meminfo(MACHINE, 512 * MIB, 100 * MIB, new)
    names = ("MemTotal", "MemFree", "MemAvailable", "Cached", "SwapTotal", "Hugepagesize")
    assert [key_of(text, name) // 1024 for name in names] == [512, 412, 432, 30, 0, 2]
    assert "Slab" not in text


@given(st.none() | st.integers(MIB, 2**40), st.none() | st.integers(0, 2**40), st.integers(0, 2**40))
def test_the_figures_agree_with_each_other_and_the_text_keeps_its_length(limit, usage, cache):
    text = meminfo(MACHINE, limit, usage, f"file {cache}\nactive_file {cache}\n")
    total, free, available = (key_of(text, name) for name in ("MemTotal", "MemFree", "MemAvailable"))
    assert free <= available <= total <= key_of(MACHINE, "MemTotal")
    assert free + key_of(text, "Cached") <= total
    assert len(text) == len(meminfo(MACHINE, MIB, 0, ""))


def test_a_node_has_as_many_processors_as_it_may_use_in_part():
    text = cpuinfo(PROCESSORS, 2.5)
    assert text.count("processor") == text.count("cpu cores\t: 3") == text.count("siblings\t: 3") == 3
    assert text.count("flags\t\t: sse") == 3


def test_a_node_has_no_more_processors_than_its_machine():
    assert cpuinfo(PROCESSORS, 16) == cpuinfo(PROCESSORS, None) == PROCESSORS
