# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Containers know each other by Docker's names, and their nodes keep their addresses."""

from __future__ import annotations

import re

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults._lookups import addresses_in
from ansible_collections.foundation.testbed.plugins.module_utils.oci.hosts import hosts_text
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.kept_addresses import keep_addresses
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, planned, write_compose
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory
from hypothesis import given
from hypothesis import strategies as st


@pytest.fixture
def hosts(project):
    write_compose(
        app={"scale": 2, "links": ["main_db:store"], "extra_hosts": ["migrate=10.0.0.99"]},
        main_db={"domainname": "shop.internal"},
        web={"links": ["app:store"]},
    )
    convert()
    return read_inventory(node_count=5)["hostvars"]


def file_of(variables):
    return hosts_text("\n".join(variables["testbed_host_lines"]), variables["testbed_container_names"])


@pytest.mark.parametrize(
    ("node", "name", "ends"),
    [
        ("app-1", "store", [13]), ("web", "store", [11, 12]), ("main-db", "store", []),
        ("app-1", "migrate", [99]), ("app-2", "app", [11, 12]),
        ("web", "shop-app-2", [12]), ("web", "shop_main_db_1", [13]),
    ],
)  # fmt: skip
def test_a_name_resolves_as_in_docker(hosts, node, name, ends):
    assert addresses_in(file_of(hosts[node]), name) == [f"10.0.0.{end}" for end in ends]


def test_the_full_name_of_a_container_comes_first(hosts):
    assert file_of(hosts["main-db"]).startswith("10.0.0.13 pg.shop.internal pg\n")


def test_only_the_line_of_a_former_node_is_stale(hosts):
    own = hosts["observer1"]
    lines = [*own["testbed_host_lines"], "10.0.0.11 app-1", "10.0.0.2 observer1", "10.0.0.20 app"]
    assert [line for line in lines if re.search(own["testbed_stale_host_line"], line)] == ["10.0.0.20 app"]


@pytest.mark.parametrize(("name", "shared"), [("app-1", set()), ("app", {"app", "store"})])
def test_a_name_fault_takes_a_shared_name_only_with_all_replicas(hosts, name, shared):
    program = planned(type="name_service", action="nothing", names=[name], nodes=["web"])["faults"][0][
        "nodes"
    ]["web"]
    names = {*program["names"], *program["in_container"]}
    assert {"app-1", "shop-app-1"} <= names and names & {"app", "store"} == shared


PLACES = st.dictionaries(st.sampled_from("12345678"), st.sampled_from("abcde")).map(
    lambda names: {name: address for address, name in names.items()}
)


@given(PLACES, PLACES)
def test_a_host_keeps_its_address_unless_a_fixed_one_takes_it(fixed, existing):
    usual = dict(zip("abcde", "12345", strict=True))
    chosen = keep_addresses(usual, fixed, existing)
    kept = {name: own for name, own in existing.items() if own not in fixed.values()}
    assert len(set(chosen.values())) == 5 and (kept | fixed).items() <= chosen.items()
    assert keep_addresses(usual, fixed, chosen) == chosen
