# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pipeline files: each mistake is one line with its place, found before anything starts."""

from __future__ import annotations

import copy
from dataclasses import replace
from pathlib import Path

import jsonschema
import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.check import References
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.file import (
    load_pipeline,
    pipeline_schema,
)
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system

ROOT = Path(__file__).resolve().parents[3]
VALIDATOR = jsonschema.Draft202012Validator(pipeline_schema())
GOOD = {
    "name": "x",
    "stages": [
        {"name": "Build", "time_limit": "5s", "commands": ["true"]},
        {"name": "Lab", "time_limit": "9m", "parallel": True, "cluster": "lab", "scenarios": ["split_brain"]},
        {"name": "Load", "time_limit": "9m", "parallel": True, "cluster": "lab2", "contracts": ["all"]},
    ],
}  # fmt: skip


@pytest.fixture
def mistakes(tmp_path):
    """A function that changes a good file, and returns its mistakes."""
    for name in ("lab", "lab2"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "cluster.yml").touch()

    def read_cluster(inventory):
        return replace(with_every_system(4), testbed_id=inventory.name)

    def check(stage, **changes):
        data = copy.deepcopy(GOOD)
        data["stages"][stage].update(changes)
        file = tmp_path / "my.yml"
        file.write_text(yaml.safe_dump(data, sort_keys=False))
        try:
            References(*load_pipeline(file), tmp_path, read_cluster)
        except InputError as error:
            return error.problems
        return []

    return check


def test_a_good_file_has_no_mistakes(mistakes):
    assert mistakes(0) == []


@pytest.mark.parametrize(
    ("stage", "changes", "problem"),
    [
        (0, {"time_limit": "0s"}, "my.yml:4: stages[0].time_limit: given '0s'; allowed: a positive number"),
        (1, {"name": "build"}, "my.yml:7: stages[1].name: given 'build', the name of stages[0]; allowed"),
        (0, {"contexts": ["mian"]}, "my.yml:8: stages[0].contexts[0]: given 'mian'; allowed: feature, main"),
        (0, {"required": "no"}, "my.yml:7: stages[0].required: given 'no'; allowed: true, false or a list"),
        (0, {"comands": []}, "my.yml:7: stages[0].comands: unknown key; given 'comands'; allowed: cluster,"),
        (0, {"commands": []}, "my.yml:3: stages[0]: given nothing to run; allowed: contracts, scenarios"),
        (0, {"commands": ["a 'b"]}, 'my.yml:6: stages[0].commands[0]: given "a \'b"; allowed: a command'),
        (0, {"tests": ["none.py"]}, "my.yml:8: stages[0].tests[0]: given 'none.py'; allowed: an existing"),
        (1, {"cluster": None}, "my.yml:10: stages[1].cluster: is required for contracts and scenarios"),
        (
            1,
            {"cluster": "lba"},
            "my.yml:10: stages[1].cluster: given 'lba'; allowed: a folder with a cluster",
        ),
        (2, {"cluster": "lab"}, "my.yml:16: stages[2].cluster: given 'lab', which another parallel stage"),
        (2, {"contracts": ["evnts"]}, "my.yml:18: stages[2].contracts[0]: given 'evnts'; allowed: all,"),
        (1, {"scenarios": ["split"]}, "my.yml:12: stages[1].scenarios[0]: given 'split'; allowed: agent"),
        (1, {"scenarios": ["node_isolation"]}, "node_isolation.yml:8: node_count: given 5; allowed: 4"),
        (0, {"regress": ["all"]}, "my.yml:3: stages[0].cluster: is required for regress and searches"),
        (1, {"regress": ["lost"]}, "my.yml:13: stages[1].regress: finding: given 'lost'"),
        (1, {"searches": [{"scenario": "x", "budget": "1m"}]}, "my.yml:13: stages[1].searches: scenario"),
        (1, {"searches": [{"scenario": "etcd", "budget": "9m"}]}, "my.yml:8: stages[1].time_limit: given"),
        (1, {"time_limit": "5s"}, "my.yml:8: stages[1].time_limit: given 5 s for scenarios of 50 s; allowed"),
    ],
)
def test_a_mistake_is_reported_with_its_place(mistakes, stage, changes, problem):
    assert mistakes(stage, **changes)[0].startswith(problem)


@pytest.mark.parametrize("name", ["pipeline.yml", "smoke.yml"])
def test_the_projects_own_pipelines_are_valid(name):
    load_pipeline(ROOT / name)
    VALIDATOR.validate(yaml.safe_load((ROOT / name).read_text(encoding="utf-8")))


def test_a_factor_changes_every_time_limit():
    pipeline, _source = load_pipeline(ROOT / "pipeline.yml", 2.0)
    assert [stage.time_limit for stage in pipeline.stages] == [600, 1200, 2400, 1800, 3600]
    with pytest.raises(InputError, match="limit_scale: given 0; allowed"):
        load_pipeline(ROOT / "pipeline.yml", 0.0)
