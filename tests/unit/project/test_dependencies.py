# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every library that the testbed imports on the controller is declared."""

from __future__ import annotations

import ast
import sys
import tomllib
from importlib.metadata import packages_distributions
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

ROOT = Path(__file__).parents[3]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
OWN = {"ansible_collections", "foundation_testbed"}
EXTRA_OF_FILE = {"_molecule.py": "molecule"}


def names(requirements):
    return {canonicalize_name(Requirement(line).name) for line in requirements if not line.startswith("#")}


def imported(path):
    for node in ast.walk(ast.parse(path.read_bytes())):
        if isinstance(node, ast.Import):
            yield from (alias.name.partition(".")[0] for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and not node.level:
            yield node.module.partition(".")[0]


def test_every_third_party_import_is_a_declared_dependency():
    distributions = packages_distributions()
    undeclared = {}
    for path in (*ROOT.glob("plugins/**/*.py"), *ROOT.glob("python/**/*.py")):
        extra = PROJECT["optional-dependencies"].get(EXTRA_OF_FILE.get(path.name), [])
        for module in set(imported(path)) - sys.stdlib_module_names - OWN:
            if names(distributions.get(module, [])).isdisjoint(names([*PROJECT["dependencies"], *extra])):
                undeclared[module] = path.name
    assert undeclared == {}


def test_the_collection_requires_the_same_libraries_as_the_wheel():
    assert names((ROOT / "requirements/run.txt").read_text().splitlines()) == names(PROJECT["dependencies"])
