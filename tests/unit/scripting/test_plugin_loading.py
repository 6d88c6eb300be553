# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the pytest plugin and `Lab` do before they reach a node."""

from __future__ import annotations

import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from foundation_testbed import BadInput, Lab, LabError

ROOT = Path(__file__).parents[3]


@pytest.fixture(autouse=True)
def _installed(monkeypatch):
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}/.collections:{ROOT}/python")


def test_the_plugin_imports_nothing_but_itself_and_the_standard_library():
    (plugin,) = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["entry-points"][
        "pytest11"
    ].values()
    code = (
        f"import sys, pytest; before = set(sys.modules); import {plugin}; print(*set(sys.modules) - before)"
    )
    added = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    assert {name.partition(".")[0] for name in added} - sys.stdlib_module_names == {"foundation_testbed"}


def test_an_unknown_inventory_is_bad_input(tmp_path):
    with pytest.raises(BadInput, match=r"^inventory: given 'nowhere'; allowed"):
        Lab("nowhere", tmp_path)


def test_a_lab_lists_its_nodes_and_survives_bad_input(tmp_path):
    (tmp_path / "hosts.ini").write_text("db ansible_host=127.0.0.1 testbed_id=mine\n")
    with Lab("hosts.ini", tmp_path) as lab:
        assert (lab.nodes, lab.inventory) == ({"db": "127.0.0.1"}, tmp_path / "hosts.ini")
        with pytest.raises(BadInput, match=r"nodes: given '\{\{ 1 \}\}'; allowed: db"):
            lab.fault("kill", "{{ 1 }}")
    with pytest.raises(LabError, match="closed"):
        lab.heal()


def test_the_wheel_has_the_plugin_at_its_top_and_all_else_in_the_collection():
    wheel = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["hatch"]["build"]["targets"]["wheel"]
    folders = {name: f"ansible_collections/foundation/testbed/{name}" for name in wheel["only-include"]}
    assert wheel["sources"] == folders | {"python": ""}
