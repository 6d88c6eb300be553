# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""When a change that was deployed on fresh hosts can serve as the next base."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.services import PeerGroup
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.git import Git
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.records import (
    Booted,
    Checked,
    KeptBase,
    Tiers,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.revisions import Revisions
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.side import Side
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.sight import Sight
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.trees import Sources
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.boots import Boot
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.open_line import OPEN_STORES
from ansible_collections.foundation.testbed.tests.support.planted_changes import commit_all, edit

CLUSTER = "inventories/site/cluster.yml"
SYSTEM = "roles/site/system.yml"
WEB = Tiers(groups=[PeerGroup("web/nginx", "nginx", ["web1"])])


@pytest.fixture
def top(tmp_path):
    files = {
        "site.yml": "old",
        "files/page": "page",
        CLUSTER: "twin: {playbooks: [site.yml]}\nnodes: [{name: web1}]\n",
        SYSTEM: "title: site\nlongest_outage: 5s\n",
    }
    edit(tmp_path / "site", [(name, "", text) for name, text in files.items()])
    commit_all(tmp_path / "site")
    return tmp_path / "site"


@pytest.fixture
def side(top, tmp_path):
    lab = LabPaths(tmp_path, "lab")
    return Side("old", lab, tmp_path / "trees/lab", "", top, Path(), Path(), tmp_path, tmp_path, bool)


def compared(side):
    git = Git.around(side.top, os.environ, {})
    own = [Path(CLUSTER).parent, Path(SYSTEM).parent]
    revisions = Revisions(
        Sources(side.top, own, [], git, git.find_base("HEAD")), Path(CLUSTER), Path(SYSTEM), Path()
    )
    revisions.compare(side)
    return revisions


def kept(tree, side):
    text = (side.top / SYSTEM).read_text()
    checked = Checked(sight=Sight())
    return KeptBase(tree=tree, deployed_wall_s=0, checked=checked, booted=Booted(tiers=WEB), system_text=text)


def test_a_committed_change_is_the_next_base_and_its_files_keep_their_times(top, side):
    edit(top, [("site.yml", "old", "new"), ("files/other", "", "other")])
    before = compared(side)
    change = before.write_change(side, side.tree, on_old_hosts=False)
    commit_all(top)
    after = compared(side)
    assert change.key == after.base_key != before.base_key
    change.file_times_s["files/page"] -= 1000
    after.deployed_base = kept(change, side)
    assert after.write_base(side, side.tree) == change


@pytest.mark.parametrize(
    "late_edit",
    [
        ("files/page", "page", "other"),
        ("files/new", "", ""),
        (CLUSTER, "site.yml", "other.yml"),
        (SYSTEM, "5s", "9s"),
        (SYSTEM, "title: site", f"title: site\n{OPEN_STORES}"),
    ],
)
def test_a_change_that_was_edited_after_its_diff_is_not_the_next_base(top, side, late_edit):
    edit(top, [("site.yml", "old", "new")])
    change = compared(side).write_change(side, side.tree, on_old_hosts=False)
    edit(top, [late_edit])
    commit_all(top)
    assert change.key != compared(side).base_key


def test_an_acceptance_needs_no_new_base(top, side):
    before = compared(side).base_key
    edit(top, [(SYSTEM, "title: site", "title: site\naccepted_changes: {outage: meant}")])
    commit_all(top)
    assert compared(side).base_key == before


@pytest.mark.parametrize(
    ("is_open", "tiers", "fit"), [(True, WEB, True), (True, Tiers(), False), (False, Tiers(), True)]
)
def test_the_proposals_of_the_base_fit_only_a_change_with_the_same_units(top, side, is_open, tiers, fit):
    if is_open:
        edit(top, [(SYSTEM, "title: site", f"title: site\n{OPEN_STORES}")])
        commit_all(top)
    revisions = compared(side)
    revisions.deployed_base = kept(revisions.write_base(side, side.tree), side)
    assert revisions.can_become_base(Booted(boot=Boot(), tiers=tiers)) == fit


def test_a_change_whose_boot_was_not_seen_is_no_base(side):
    assert not compared(side).can_become_base(Booted(problem="no answer"))


def test_a_change_that_asks_for_other_roles_is_no_base(top, side):
    edit(top, [("roles/requirements.yml", "", "- name: vendor.db")])
    assert not compared(side).can_become_base(Booted(boot=Boot()))
