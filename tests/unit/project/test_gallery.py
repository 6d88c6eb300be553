# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The gallery's scenarios compile, come in pairs, and are those of their certificates."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.gallery import running
from ansible_collections.foundation.testbed.plugins.plugin_utils.gallery.findings import (
    Certificate,
    all_findings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_system import new_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import GALLERY_DIR
from ansible_collections.foundation.testbed.tests.support.editors import assert_fits_linked_schemas
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory
from click.testing import CliRunner

each_finding = pytest.mark.parametrize("finding", all_findings(), ids=lambda each: each.scenario)


def warnings_of(cluster, scenarios):
    view = cluster_view(read_inventory(**{"applications": [], **yaml.safe_load(cluster.read_text())}))
    return [line for path in scenarios for line in compiled(path, view, Importing()).warnings]


@each_finding
def test_the_scenarios_compile_without_a_warning(project, finding):
    assert (
        warnings_of(GALLERY_DIR / finding.system / "cluster.yml", map(finding.file, finding.scenarios)) == []
    )


@pytest.mark.parametrize("system", sorted(path.parent.name for path in GALLERY_DIR.glob("*/system.yml")))
def test_a_system_can_be_copied_under_another_name(project, system):
    for name, text in new_files("mine", project, system).items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
        assert f"'{system}'" not in text and f" {system}_" not in text
    assert_fits_linked_schemas(project, "mine")
    scenarios = list(Path("scenarios").glob("mine_*.yml"))
    assert len(scenarios) > 1 and warnings_of(Path("inventories/mine/cluster.yml"), scenarios) == []


def test_a_workload_without_a_promise_is_not_offered_to_a_search(project):
    assert read_subject("galera", cluster_view(read_inventory(applications=["galera"])), None).workloads == [
        "set",
        "list_append",
    ]


def differences(one, other):
    if isinstance(one, dict) and isinstance(other, dict):
        keys = {*one, *other} - {"name", "expect", "success_criteria"}
        return sum(differences(one.get(key), other.get(key)) for key in keys)
    return one != other


@each_finding
def test_a_finding_and_each_control_differ_in_one_setting(finding):
    own, *controls = (yaml.safe_load(finding.file(name).read_text()) for name in finding.scenarios)
    assert "expect" in own and "expect" not in controls[0]
    assert {differences(own, each) for each in controls} == {1}


@each_finding
def test_the_certificates_are_current_and_strong_enough(finding):
    own, *controls = every = [Certificate.read(finding.certificate_file(name)) for name in finding.scenarios]
    assert [each.checksum for each in every] == list(map(finding.checksum, finding.scenarios))
    assert own.interval[0] >= 0.2 and all(each.passed == len(each.runs) >= 5 for each in controls)


@pytest.fixture
def commands(project, monkeypatch):
    """The commands that the gallery gives; each of them fails."""
    given = []
    monkeypatch.setattr(running, "testbed", lambda _system, verb: given.append(verb) or 2)
    monkeypatch.setattr(running.node_access, "require_root", lambda _inventory: None)
    return given


def test_a_lab_that_does_not_come_up_is_removed_and_fails_the_gallery(commands, monkeypatch):
    monkeypatch.setenv("PATH", "")
    done = CliRunner().invoke(running.main, ["postgresql"])
    assert (done.exit_code, commands) == (2, ["up", "down"])
    assert "not run" in done.output and "skipped: needs micromamba" in done.output


def test_the_gallery_does_not_repeat_the_runs_that_it_has(commands):
    running.FOLDER.mkdir(parents=True)
    (running.FOLDER / "etcd").symlink_to(GALLERY_DIR / "etcd/findings")
    assert (CliRunner().invoke(running.main, ["etcd"]).exit_code, commands) == (0, [])
