# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A user checks a history of each format in one command, without nodes."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.action.check_history import ActionModule
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import FIELDS

REPO = Path(__file__).parents[3]
STALE = """\
{:process 0, :type :invoke, :f :write, :value 1, :time 1000}
{:process 0, :type :ok, :f :write, :value 1, :time 2000}
{:process 0, :type :invoke, :f :read, :value nil, :time 3000}
{:process 0, :type :ok, :f :read, :value nil, :time 4000}
"""
OWN = [
    {"format": 1, "generator": "g0", "start_wall_ns": 0, "fields": FIELDS},
    ["invoke", "g0", 1, 0, "any", "enqueue", "r0-1", 7, 0, 0, "n1", None, "main"],
    ["ok", "g0", 1, 0, "any", "enqueue", "r0-1", 7, 0, 10, "n1", None, "main"],
    ["invoke", "g0", 2, 0, "any", "dequeue", "r0-1", None, 20, 20, "n1", None, "main"],
    ["ok", "g0", 2, 0, "any", "dequeue", "r0-1", 7, 20, 30, "n1", None, "main"],
]
# A history of each format, its model, and its verdict.
FORMATS = {
    "jepsen.edn": (STALE, "register", "fail"),
    "porcupine.txt": (
        '{:process 0, :type :invoke, :f :append, :key "0", :value "x"}\n'
        '{:process 0, :type :ok, :f :append, :key "0", :value "x"}\n'
        '{:process 1, :type :invoke, :f :get, :key "0", :value nil}\n'
        '{:process 1, :type :ok, :f :get, :key "0", :value "x"}\n',
        "key_value", "pass",
    ),
    "jepsen.log": (
        "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.util - 0\t:ok\t:cas\t[1 2]\n",
        "register", "fail",
    ),
    "history.jsonl": ("".join(f"{json.dumps(line)}\n" for line in OWN), "queue", "unknown"),  # not emptied
}  # fmt: skip
STATUSES = {"pass": 0, "fail": 10, "unknown": 11}


@pytest.fixture
def act(tmp_path, monkeypatch):
    """A function that runs the action with these options."""

    def go(**options):
        args = {"model": "", "export": None, "runs_dir": str(tmp_path / "runs"), **options}
        task = SimpleNamespace(args=args, check_mode=False, async_val=0, diff=False)
        action = ActionModule(task, None, None, None, None, None)
        monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_arguments: {})
        monkeypatch.setattr(action, "validate_argument_spec", lambda _spec: (None, args))
        return action.run()

    return go


@pytest.mark.parametrize("name", FORMATS)
def test_a_history_of_each_format_gets_a_verdict_and_a_report(act, tmp_path, name):
    text, model, verdict = FORMATS[name]
    (tmp_path / name).write_text(text)
    result = act(history=str(tmp_path / name))
    assert (result["model"], result["verdict"], result["testbed_exit"]) == (model, verdict, STATUSES[verdict])
    assert result["failed"] is (verdict != "pass") and not result["problems"]
    report = Path(result["report"])
    assert f"{model}, derived from the operations" in report.read_text()
    files = {path.name for path in report.parent.iterdir()}
    assert {"results.json", "junit.xml", "summary.md"} <= files
    assert ("series.json" in files) is (name in ("jepsen.edn", "history.jsonl"))  # the others have no times


@pytest.mark.parametrize(
    ("events", "sentence"),
    [
        ([], "No fault is recorded"),
        (["start-partition"], "“start-partition” was in effect (from "),
        (["start", "start", "stop", "stop"], "“start” was in effect) had ended"),
        (["kill", "kill", "start", "start"], "“kill” was in effect) had ended"),
    ],
)
def test_a_failure_is_explained_with_the_faults_of_the_nemesis(act, tmp_path, events, sentence):
    nemesis = "".join(f"{{:process :nemesis, :type :info, :f :{f}, :time 5}}\n" for f in events)
    (tmp_path / "a.edn").write_text(nemesis + STALE)
    page = Path(act(history=str(tmp_path / "a.edn"))["report"]).read_text()
    assert "The first impossible answer" in page and sentence in page


def test_an_exported_history_has_the_same_verdict(act, tmp_path):
    history, export = tmp_path / "a.edn", tmp_path / "b.edn"
    history.write_text(STALE)
    reasons = act(history=str(history), export=str(export))["reasons"]
    assert act(history=str(export))["reasons"] == reasons != []


@pytest.mark.parametrize(("reader", "verdict"), [("g0", "fail"), ("g1", "pass")])
def test_a_short_delay_between_two_generators_may_be_a_clock_error(act, tmp_path, reader, verdict):
    lines = [
        OWN[0],
        ["invoke", "g0", 1, 0, "any", "write", "r0-1", 7, 0, 0, "n1", None, "main"],
        ["ok", "g0", 1, 0, "any", "write", "r0-1", 7, 0, 10, "n1", None, "main"],
        {**OWN[0], "generator": reader},
        ["invoke", reader, 2, 0, "any", "read", "r0-1", None, 20, 20, "n1", None, "main"],
        ["ok", reader, 2, 0, "any", "read", "r0-1", None, 20, 30, "n1", None, "main"],
    ]
    (tmp_path / "history.jsonl").write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    assert act(history=str(tmp_path / "history.jsonl"))["verdict"] == verdict


def test_a_value_that_was_written_twice_is_not_judged(act, tmp_path):
    event = "{{:process {}, :type :{}, :f :enqueue, :value 5}}\n"
    text = "".join(event.format(process, kind) for process in (0, 1) for kind in ("invoke", "ok"))
    (tmp_path / "twice.edn").write_text(text)
    result = act(history=str(tmp_path / "twice.edn"))
    assert result["verdict"] == "unknown"
    assert "enqueue has the value 5 twice" in result["reasons"][0].lower()


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"history": ""}, "history: is required but missing"),
        ({"history": "none.edn"}, "none.edn: cannot be read"),
        ({"history": "none.edn", "model": "regster"}, "did you mean 'register'?"),
    ],
)
def test_bad_input_has_its_own_status(act, options, problem):
    result = act(**options)
    assert result["testbed_exit"] == 12 and problem in result["msg"]


def test_the_playbook_needs_no_inventory_and_ends_with_the_status_of_the_verdict(tmp_path):
    (tmp_path / "history.edn").write_text(STALE)
    done = subprocess.run(
        [
            Path(sys.executable).with_name("ansible-playbook"), REPO / "playbooks" / "check.yml",
            "-e", "history=history.edn", "-e", "model=register",
        ],
        env={**os.environ, "PWD": "/nowhere", "ANSIBLE_COLLECTIONS_PATH": str(REPO / ".collections"),
             "ANSIBLE_CALLBACKS_ENABLED": "foundation.testbed.verdict"},
        cwd=tmp_path, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 10, done.stdout + done.stderr
    assert "client 0 found nothing" in done.stdout
    assert len(list((tmp_path / "runs").glob("*-history/report.html"))) == 1


def test_a_history_is_checked_against_the_promise_that_is_given(act, tmp_path):
    calls = [(":enqueue", 1, 1), (":dequeue", "nil", 1), (":drain", "nil", [1])]
    path = tmp_path / "twice.edn"
    path.write_text(
        "".join(
            f"{{:process 0, :type :invoke, :f {f}, :value {sent}}}\n"
            f"{{:process 0, :type :ok, :f {f}, :value {got}}}\n"
            for f, sent, got in calls
        )
    )
    assert act(history=str(path))["verdict"] == "fail"
    assert act(history=str(path), promise="at least once")["verdict"] == "pass"
    assert (
        "promise: given 'eventual'; allowed: at least once"
        in act(history=str(path), promise="eventual")["msg"]
    )


@pytest.mark.parametrize(("f", "model"), [("txn", "list_append"), ("add", "set")])
def test_operations_that_were_never_sent_have_no_values_to_repeat(act, tmp_path, f, model):
    drops = [["drop", "g0", op, None, "any", f, "r0-1", None, 0, 9, None, "late", "main"] for op in (1, 2)]
    path = tmp_path / "history.jsonl"
    path.write_text("".join(f"{json.dumps(line)}\n" for line in [OWN[0], *drops]))
    assert act(history=str(path), model=model)["reasons"][0].startswith(
        ("No element", "There was no operation")
    )
