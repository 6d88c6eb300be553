# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's host runs on as many processors as its limit needs, however many this machine has."""

from __future__ import annotations

import math

from ansible_collections.foundation.testbed.plugins.module_utils.containers.processors import choose
from hypothesis import given
from hypothesis import strategies as st

MACHINES = st.sets(st.integers(0, 255), min_size=1).map(sorted)


@given(MACHINES, st.floats(0.01, 300), st.lists(st.integers(0, 255)))
def test_a_host_gets_enough_processors_for_its_limit_and_no_more(available, cpus, of_others):
    chosen = choose(available, cpus, of_others)
    assert set(chosen) <= set(available)
    assert len(set(chosen)) == min(math.ceil(cpus), len(available))


@given(MACHINES, st.lists(st.integers(1, 4), max_size=40))
def test_hosts_of_any_size_are_spread_evenly(available, limits):
    taken = []
    for cpus in limits:
        taken += choose(available, cpus, taken)
    uses = [taken.count(number) for number in available]
    assert max(uses) - min(uses) <= 1


@given(st.integers(1, 8), st.integers(1, 6), st.integers(1, 16))
def test_the_copies_of_each_host_are_spread_evenly(processor_count, host_count, lab_count):
    available = list(range(processor_count))
    taken = []
    of_copies = [[] for _host in range(host_count)]
    for own in of_copies * lab_count:
        chosen = choose(available, 1, taken, own)
        taken += chosen
        own += chosen
    for own in of_copies:
        uses = [own.count(number) for number in available]
        assert max(uses) - min(uses) <= 1
