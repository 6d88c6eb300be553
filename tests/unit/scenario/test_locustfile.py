# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A locustfile becomes part of the plan, and is never run on the controller."""

from __future__ import annotations

import json
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.load.locust import import_locustfile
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


def compile_with(folder, workload="engine: locust, users: 4", locustfile="import locust, helpers\n1 / 0"):
    for name, text in {"locustfile": locustfile, "helpers": "", "secrets_of_others": ""}.items():
        (folder / f"{name}.py").write_bytes(text if isinstance(text, bytes) else text.encode())
    (folder / "s.yml").write_text(f"{{name: s, system: shop, duration: 9s, workload: {{{workload}}}}}")
    return compiled(folder / "s.yml", CLUSTER, Importing())


def test_it_travels_with_the_modules_that_it_imports(tmp_path):
    (tmp_path / "plan.json").write_text(compile_with(tmp_path).text)
    (load,) = Plan.read(tmp_path).load
    assert load.closed and set(load.locustfile.files) == {"locustfile.py", "helpers.py"}
    assert compiled(tmp_path / "plan.json", CLUSTER, Importing())


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"locustfile": "\ndef"}, r"locustfile.py:2: invalid syntax"),
        ({"locustfile": "x = 1".encode("utf-16")}, "is not Python source; save it as UTF-8"),
        ({"workload": "engine: locust, users: 4, locustfile: no.py"}, "no.py'; allowed: an existing"),
        ({"workload": "engine: locust, rate: 4"}, "rate: given with the engine locust"),
        ({"workload": "engine: locust, stages: [{for: 1s, rate: 4}]"}, "Locust runs a closed loop"),
        ({"workload": "users: 4, locustfile: locustfile.py"}, "given without its engine"),
    ],
)
def test_a_mistake_is_one_error(tmp_path, given, words):
    with pytest.raises(InputError, match=words) as refused:
        compile_with(tmp_path, **given)
    assert len(refused.value.problems) == 1


@pytest.fixture
def importing(tmp_path, monkeypatch):
    """Import a locustfile as a generator does, and forget it afterwards."""
    monkeypatch.setattr(sys, "path", list(sys.path))
    yield lambda locustfile: import_locustfile(locustfile, tmp_path / "generator")
    for name in ("locustfile", "helpers"):
        sys.modules.pop(name, None)


@pytest.mark.parametrize(
    "saved",
    [
        "city = 'Zürich'\r\n".encode("utf-8-sig"),
        "#!/bin/python\n# -*- coding: latin-1 -*-\ncity = 'Zürich'".encode("latin-1"),
    ],
)
def test_a_generator_reads_the_text_that_was_saved(tmp_path, importing, saved):
    (load,) = json.loads(compile_with(tmp_path, locustfile=saved).text)["load"]
    assert importing(load["locustfile"]).city == "Zürich"


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("import sys\nsys.exit(0)", "locustfile.py:2: SystemExit: 0"),
        ("import helpers", "helpers.py:1: ValueError: no data at all"),
        ("\n\nopen('users.csv')", "locustfile.py:3: FileNotFoundError"),
    ],
)
def test_a_failed_import_is_one_line_with_its_place(importing, text, reason):
    files = {"locustfile.py": text, "helpers.py": "raise ValueError('no data\\nat all')"}
    with pytest.raises(ImportError, match=f"^{reason}"):
        importing({"module": "locustfile", "files": files})


def test_a_locustfile_that_a_loaded_module_would_hide_is_refused(importing):
    with pytest.raises(ImportError, match="rename the file"):
        importing({"module": "json", "files": {"json.py": ""}})


def test_a_load_shape_gets_a_warning(tmp_path):
    (warning,) = compile_with(
        tmp_path, locustfile="import locust\nclass Wave(locust.LoadTestShape): ..."
    ).warnings
    assert "workload.locustfile: Wave: has no effect" in warning
