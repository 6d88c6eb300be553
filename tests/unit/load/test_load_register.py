# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

from itertools import combinations

from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import numbering
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.register import Register


def values(program, count=500):
    workload = Register(*numbering(program))
    return {workload.prepare(n, "write", "k", "n1")[1] for n in range(count)}


def test_generators_never_collide_by_index():
    sets = [values({"index": i, "generators": 3}) for i in range(3)]
    assert all(len(s) == 500 for s in sets)
    assert not any(a & b for a, b in combinations(sets, 2))


def test_generators_never_collide_by_name():
    names = [f"observer{o}-{i}" for o in range(1, 9) for i in range(8)]
    sets = [values({"generator": name}) for name in names]
    assert not any(a & b for a, b in combinations(sets, 2))
    assert max(max(s) for s in sets) < 2**53


def test_cas_expects_what_was_last_known():
    workload = Register(0, 1)
    f, first = workload.prepare(0, "cas", "k", "n1")
    assert f == "write"  # no value is known yet
    workload.observe("write", "k", first, "ok")
    f, pair = workload.prepare(1, "cas", "k", "n1")
    assert (f, pair) == ("cas", [first, 2])
    workload.observe("cas", "k", pair, "ok")
    assert workload.prepare(2, "cas", "k", "n1")[1] == [2, 3]
    workload.observe("write", "k", 99, "info")
    assert workload.prepare(3, "cas", "k", "n1")[1] == [2, 4]
    workload.observe("read", "k", None, "ok")
    assert workload.prepare(4, "cas", "k", "n1") == ("write", 5)


def test_a_value_is_compared_until_it_was_read_as_a_write_would_hide_its_loss():
    workload = Register(0, 1)
    workload.observe("write", "k", 1, "ok")
    assert workload.prepare(0, "write", "k", "n1") == ("write", 1)  # this mix may have no cas
    workload.prepare(1, "cas", "other", "n1")
    assert workload.prepare(2, "write", "k", "n1") == ("cas", [1, 3])
    workload.observe("read", "k", 1, "ok")
    assert workload.prepare(3, "write", "k", "n1") == ("write", 4)
    assert workload.prepare(4, "write", "k", "n1") == ("cas", [1, 5])


def test_a_read_that_may_be_stale_does_not_let_a_write_hide_a_loss():
    workload = Register.promising("linearizable writes")(0, 1)
    workload.observe("write", "k", workload.prepare(0, "cas", "k", "any")[1], "ok")
    workload.observe("read", "k", 1, "ok")
    assert workload.prepare(1, "write", "k", "any") == ("cas", [1, 2])
