# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command ends the same faults as it would on a node."""

from __future__ import annotations

import pytest
from experiment_support import command, of

RULE = "INPUT -s n1 -j DROP"


def every_ten_seconds(program: str, *lines: str) -> list[dict[str, object]]:
    return [{**command(program, line), "pauses": {"after": 10}} for line in lines]


@pytest.mark.parametrize(
    ("lines", "lasting"),
    [
        ([f"-A {RULE}", f"-A {RULE}", f"-D {RULE}"], ["20s", "20s"]),
        ([f"-A {RULE}", f"-A {RULE}", "-F"], ["20s", "10s"]),
        ([f"-A {RULE} -p TCP", f"-D {RULE} -p tcp"], ["10s"]),
        ([f"-A {RULE} -p all", f"-D {RULE}"], ["10s"]),
    ],
)
def test_iptables_deletes_one_equal_rule(lines: list[str], lasting: list[str]) -> None:
    conditions = of(*every_ten_seconds("iptables", *lines)).scenario["conditions"][1:]
    assert [one["for"] for one in conditions] == lasting


def test_resuming_by_another_name_gets_a_warning() -> None:
    (warning,) = of(*every_ten_seconds("pkill", "-STOP etcd", "-CONT -f /usr/bin/etcd")).warnings
    assert str(warning).startswith("method[2]: it ends no fault")
    assert not of(*every_ten_seconds("pkill", "-STOP etcd", "-CONT etcd", "-CONT etcd")).warnings
