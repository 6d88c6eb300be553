# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's host runs on as many processors as its limit needs, however many this machine has."""

from __future__ import annotations

import math
from collections import Counter

from ansible_collections.foundation.testbed.plugins.module_utils.containers.processors import choose
from hypothesis import given
from hypothesis import strategies as st

MACHINES = st.sets(st.integers(0, 255), min_size=1).map(sorted)


@given(MACHINES, st.floats(0.01, 300), st.text(), st.integers(0, 250))
def test_a_host_gets_enough_processors_for_its_limit_and_no_more(available, cpus, lab, place):
    chosen = choose(available, cpus, lab, place)
    assert set(chosen) <= set(available)
    assert len(set(chosen)) == min(math.ceil(cpus), len(available))


@given(MACHINES, st.integers(1, 4), st.integers(1, 40))
def test_the_hosts_of_a_lab_are_spread_evenly(available, cpus, hosts):
    uses = Counter(number for place in range(hosts) for number in choose(available, cpus, "site", place))
    assert max(uses.values()) - min(uses[number] for number in available) <= 1
