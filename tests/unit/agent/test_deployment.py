# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's record of its deployment, and what a run must update because of it."""

from __future__ import annotations

import os

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import deployment, fingerprint

WANTED = {
    "agent": "a",
    "core": "c",
    "node": "n",
    "roles": {"db": "1", "app": "2"},
    "options": {},
    "system": "app",
}
HERE = WANTED | {"deployed_with": ""}
EVERYTHING = {"everything": True}


@pytest.mark.parametrize(
    ("here", "wanted", "expected"),
    [
        ({}, {}, {}),
        ({"agent": "old"}, {}, {"agent": True, "roles": []}),
        ({"roles": {"db": "old", "app": "2"}}, {}, {"agent": False, "roles": ["db"]}),
        ({}, {"options": {"x": 1}}, {"agent": False, "roles": ["app"]}),
        ({"options": {"x": 1}}, {"options": {"x": 1}}, {}),
        ({"options": {"x": 1}}, {}, {"agent": False, "roles": ["app", "db"]}),
        ({"core": "old", "agent": "old"}, {}, EVERYTHING),
        ({"node": "other"}, {}, {}),
        ({"node": "other", "agent": "old"}, {}, EVERYTHING),
        ({"roles": {}}, {}, {}),
        ({"roles": {}, "agent": "old"}, {}, EVERYTHING),
        ({"roles": {}, "deployed_with": "old"}, {}, EVERYTHING),
    ],
)
def test_a_run_updates_only_what_differs(here, wanted, expected):
    assert deployment.outdated(HERE | here, WANTED | wanted) == expected


@pytest.fixture
def node(tmp_path, monkeypatch):
    for name in ("CHECKSUM", "CORE_CHECKSUM", "DEPLOYED", "DEPLOYMENT", "ROLE_VARIABLES"):
        monkeypatch.setattr(deployment, name, tmp_path / name)
    return lambda: deployment.outdated(deployment.present(), WANTED | {"agent": "", "core": ""})


@pytest.mark.usefixtures("node")
def test_only_a_role_that_is_deployed_as_it_is_needs_just_its_options():
    assert deployment.start({"db": "1", "app": "1"}) == []
    deployment.finish(["db"], {})
    assert deployment.start({"db": "1", "app": "1"}) == ["db"]
    deployment.finish(["db", "app"], {})
    assert deployment.start({"db": "2", "app": "1"}) == ["app"]


def test_a_role_is_deployed_again_until_its_deployment_has_finished(node):
    deployment.start(WANTED["roles"])
    deployment.finish(["db"], {})
    assert node()["roles"] == ["app"]
    deployment.finish(["app"], {})
    assert node() == {}


@pytest.mark.usefixtures("node")
def test_any_deployment_outdates_the_last_up():
    deployment.record_up("checksum")
    assert deployment.last_up() == "checksum"
    deployment.start({})
    assert deployment.last_up() is None


def test_compiled_python_and_broken_links_do_not_disturb_the_fingerprint(tmp_path):
    (tmp_path / "__pycache__").mkdir()
    (tmp_path / "__pycache__/x.pyc").touch()
    (tmp_path / "link").symlink_to("nowhere")
    attributes = dict(fingerprint.file_attributes([str(tmp_path), str(tmp_path / "missing")]))
    assert attributes == {str(tmp_path / "link"): os.lstat(tmp_path / "link").st_ctime_ns}
