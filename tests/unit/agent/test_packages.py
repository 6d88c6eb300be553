# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Packages and modules depend on each other in one direction only, so that each can be read on its own."""

from __future__ import annotations

import ast
import re
import subprocess
import sys
from functools import cache
from graphlib import TopologicalSorter
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import agent_files

ROOT = Path(__file__).resolve().parents[3]
PLUGINS = ROOT / "plugins"
COLLECTION = "ansible_collections.foundation.testbed."


def package_of(root: Path, path: Path) -> str:
    """Return the package, or the top-level module, that contains a path."""
    return path.relative_to(root).parts[0].removesuffix(".py")


@cache
def imported(path: Path) -> set[Path]:
    """Return what a module imports from the collection, even for types, as paths without suffixes."""
    tree, result = ast.parse(path.read_text(encoding="utf-8")), set()
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and (node.level or node.module.startswith(COLLECTION)):
            base = path.parents[node.level - 1] if node.level else ROOT
            origin = base.joinpath(*(node.module or "").removeprefix(COLLECTION).split("."))
            result |= {origin / alias.name for alias in node.names} if origin.is_dir() else {origin}
    return result


@pytest.mark.parametrize("side", ["module_utils", "plugin_utils"])
def test_no_package_needs_one_that_needs_it(side):
    root = PLUGINS / side
    graph: dict[str, set[str]] = {}
    for path in root.rglob("*.py"):
        needs = {package_of(root, other) for other in imported(path) if root in other.parents}
        graph.setdefault(package_of(root, path), set()).update(needs - {package_of(root, path)})
    assert len(graph) > 8
    TopologicalSorter(graph).prepare()  # raises CycleError, which names the packages


def pictured(side):
    """Return the folders in one side's picture of the layers, from the top left to the bottom right."""
    page = (ROOT / "docs/architecture.md").read_text(encoding="utf-8")
    (picture,) = re.findall(rf"^{side}: .*?┘", page, re.M | re.S)
    return " ".join(re.findall(r"^│.*│(.*)│$", picture, re.M)).split()


@pytest.mark.parametrize("side", ["module_utils", "plugin_utils"])
def test_the_picture_of_the_layers_has_every_folder_once(side):
    folders = [path.parent.name for path in (PLUGINS / side).glob("*/__init__.py")]
    assert sorted(pictured(side)) == sorted(folders)


@pytest.mark.parametrize("side", ["module_utils", "plugin_utils"])
def test_a_folder_imports_only_folders_that_follow_it_in_the_picture(side):
    root = PLUGINS / side
    order = pictured(side)
    wrong_way = []
    for place, folder in enumerate(order):
        earlier = [root / name for name in order[:place]]
        for path in (root / folder).rglob("*.py"):
            wrong_way += [
                (path, other) for other in imported(path) if any(map(other.is_relative_to, earlier))
            ]
    assert wrong_way == []


def test_no_module_imports_one_that_imports_it():
    paths = [*PLUGINS.rglob("*.py"), *ROOT.glob("roles/*/workloads/*.py")]
    graph = {path.with_suffix(""): imported(path) for path in paths}
    assert sum(map(len, graph.values())) > 1000
    TopologicalSorter(graph).prepare()


def test_the_agent_contains_no_check_so_editing_one_needs_no_deployment():
    files = agent_files({})
    assert [name for name, text in files.items() if b"JudgedCheck" in text] == []
    assert any(name.endswith("mabeam/workloads/_rules.py") for name in files)


def test_the_inventory_plugin_loads_neither_the_judge_nor_the_seal():
    """Ansible compiles a collection's code anew in each process, and each loads the inventory."""
    code = f"import sys, {COLLECTION}plugins.inventory.cluster; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    assert f"{COLLECTION}plugins.plugin_utils.cluster.description" in loaded
    assert [name for name in loaded if name.endswith(("numpy", ".judge", ".twin.seal"))] == []
