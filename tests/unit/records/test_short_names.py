# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Charts leave out the domain of a node's name, as far as the nodes still differ."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.short_names import short_names
from hypothesis import given
from hypothesis import strategies as st


def test_a_name_loses_its_domain_but_an_address_stays_whole():
    names = ["Web-1.Example.com", "db.east.example.com", "db.west.example.com", "db", "10.0.0.12"]
    assert list(short_names(names).values()) == ["Web-1", "db.east", "db.west", "db", "10.0.0.12"]


@given(st.lists(st.from_regex(r"[ab1](\.[ab1]){0,4}", fullmatch=True), unique=True))
def test_no_two_nodes_get_the_same_name(names):
    assert len(set(short_names(names).values())) == len(names)
