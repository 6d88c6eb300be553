# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The parts of the slow tests together have every file once."""

from __future__ import annotations

import argparse
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.foundation.testbed.tests.support.rotation import Part

ITEMS = [SimpleNamespace(path=Path(name), number=number) for name in "ecabd" for number in range(2)]


def selected(part):
    items = list(ITEMS)
    Part(part).pytest_collection_modifyitems(Mock(), items)
    return items


@pytest.mark.parametrize("count", [1, 2, 7])
def test_each_test_is_in_one_part_with_the_rest_of_its_file(count):
    parts = [selected(f"{number}/{count}") for number in range(1, count + 1)]
    assert all(sum(item in part for part in parts) == 1 for item in ITEMS)
    assert all(len(part) == 2 * len({item.path for item in part}) for part in parts)


@pytest.mark.parametrize("given", ["0/7", "8/7", "2", "", "1/2/3"])
def test_a_part_that_does_not_exist_is_refused(given):
    with pytest.raises(argparse.ArgumentTypeError):
        Part(given)
