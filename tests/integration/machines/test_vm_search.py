# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A search and regressions on the virtual machines of the example."""

from __future__ import annotations

import shutil

import pytest
import yaml
from campaigning import Campaigns
from support import ROOT, Lab, deployed

pytestmark = pytest.mark.lab
OWN = {"testbed_id": "macvm", "subnet": "10.77.121.0/24"}


@pytest.fixture(scope="module")
def machines(tmp_path_factory):
    folder = tmp_path_factory.mktemp("search")
    file = shutil.copytree(ROOT / "inventories/vm", folder / "inventory") / "cluster.yml"
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | OWN))
    with deployed(Lab(file.parent, folder / "runs")) as lab:
        yield Campaigns(lab.inventory, lab.runs_dir)


def test_a_search_passes(machines):
    machines.assert_search_passes()


def test_a_finding_fails_until_it_is_fixed(machines):
    machines.assert_only_the_unfixed_finding_fails()
