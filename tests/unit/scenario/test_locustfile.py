# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A locustfile becomes part of the plan, and is never run on the controller."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import ClusterView
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan

CLUSTER = ClusterView(
    "t",
    {"n1": "192.0.2.1"},
    {"o1": "192.0.2.2"},
    {"n1": ["shop"]},
    {"shop": []},
    ports={"shop": {"client": 80}},
)


def plan_of(folder, workload="engine: locust, users: 4", locustfile="import locust, helpers\n1 / 0"):
    for name, text in {"locustfile": locustfile, "helpers": "", "secrets_of_others": ""}.items():
        (folder / f"{name}.py").write_text(text)
    (folder / "s.yml").write_text(f"{{name: s, system: shop, duration: 9s, workload: {{{workload}}}}}")
    return compiled(folder / "s.yml", CLUSTER, Importing()).text


def test_it_travels_with_the_modules_that_it_imports(tmp_path):
    (tmp_path / "plan.json").write_text(plan_of(tmp_path))
    (load,) = Plan.read(tmp_path).load
    assert load.closed and set(load.locustfile.files) == {"locustfile.py", "helpers.py"}
    assert compiled(tmp_path / "plan.json", CLUSTER, Importing())


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"locustfile": "\ndef"}, r"locustfile.py:2: invalid syntax"),
        ({"workload": "engine: locust, users: 4, locustfile: no.py"}, "no.py'; allowed: an existing"),
        ({"workload": "engine: locust, rate: 4"}, "rate: given with the engine locust"),
        ({"workload": "engine: locust, stages: [{for: 1s, rate: 4}]"}, "Locust runs a closed loop"),
        ({"workload": "users: 4, locustfile: locustfile.py"}, "given without its engine"),
    ],
)
def test_a_mistake_is_one_error(tmp_path, given, words):
    with pytest.raises(InputError, match=words) as refused:
        plan_of(tmp_path, **given)
    assert len(refused.value.problems) == 1
