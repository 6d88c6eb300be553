"""Nodes keep the names of a user's inventory; machines, units and faults get a safe form of them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers.node import Node
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.node_names import (
    kernel_host_name,
    node_label,
)
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_node_name
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_faults import planned_id
from hypothesis import given
from hypothesis import strategies as st

NAMES = st.from_regex(r"[aB1_][aB1._-]{0,199}", fullmatch=True)
LAB = LabPaths(Path("/state"), "lab")


@pytest.mark.parametrize("name", ["Web-1.Example.com", "10.0.0.12", "db_1", "1st", "_x", "a." * 100])
def test_a_node_may_have_the_name_that_an_inventory_gives_it(name):
    assert parse_node_name(name) == name
    assert LAB.node(name).home == Path("/state/labs/lab/nodes", name)


def test_a_node_with_a_plain_name_keeps_its_machine_its_unit_and_its_key():
    node = Node(LAB, "db-1")
    assert (node.machine, node.unit) == ("tb-lab-db-1", "foundation-testbed-lab-db-1.service")
    assert LAB.host_key("db-1") == Path("/state/labs/lab/ssh/hosts/db-1")


@given(NAMES)
def test_a_label_fits_into_the_name_of_a_machine_and_the_id_of_a_fault(name):
    assert re.fullmatch(r"[a-z0-9]([a-z0-9-]{0,29}[a-z0-9])?", node_label(name))
    assert planned_id(f"{'a' * 21}-1000-{node_label(name)}")


def test_names_that_look_alike_have_different_labels():
    names = ["db-a", "db.a", "db_a", "db..a", f"{'x' * 40}.a", f"{'x' * 40}.b"]
    assert len({node_label(name) for name in names}) == len(names)


@given(NAMES)
def test_the_kernel_accepts_every_host_name(name):
    assert re.fullmatch(r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?", kernel_host_name(name))


@pytest.mark.parametrize(
    ("name", "printed"), [("n1", "n1"), ("Web_1.Example.com", "Web-1"), ("10.0.0.12", "host-10-0-0-12")]
)
def test_the_host_name_is_the_first_part_of_the_name(name, printed):
    assert kernel_host_name(name) == printed
