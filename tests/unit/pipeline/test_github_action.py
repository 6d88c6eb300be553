# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The GitHub Action, with mocks of the programs that it starts."""

from __future__ import annotations

import io
import json
import shlex
import subprocess
import tarfile
from pathlib import Path

import github_action
import pytest
import yaml
from github_action import ROOT, main, parse_commands
from hypothesis import given
from hypothesis import strategies as st

ACTION = yaml.safe_load((ROOT / "action.yml").read_text())
DEFAULTS = {name: each.get("default", "") for name, each in ACTION["inputs"].items()}
PROGRAM = """#!/bin/sh
[ "$1" != -S ] || exec cat rules
echo "${0##*/} $*$TESTBED_INVENTORY" >> calls
[ "$1" != "$FAILS" ] || exit 10
"""


@pytest.fixture
def step(project, monkeypatch):
    """Takes a step with some inputs; returns its status and the commands that it ran."""
    Path("inventories/ci").mkdir(parents=True)
    for name in ("inventories/ci/cluster.yml", "calls", "rules"):
        Path(name).touch()
    for program in (Path("testbed"), Path("iptables")):
        program.write_text(PROGRAM)
        program.chmod(0o700)
    monkeypatch.setattr(github_action, "PROGRAMS", project)
    monkeypatch.setattr(github_action.os, "geteuid", lambda: 0)

    def take(name, **inputs):
        monkeypatch.setenv("TESTBED_INPUTS", json.dumps(DEFAULTS | {"run": "testbed regress"} | inputs))
        return main(name), Path("calls").read_text().splitlines()

    return take


def test_no_script_of_the_action_contains_an_input():
    assert not any("${{" in each.get("run", "") for each in ACTION["runs"]["steps"])
    assert set(DEFAULTS) == set(github_action.KEYS)


@given(st.lists(st.lists(st.text(st.characters(exclude_characters="\n")), min_size=1), min_size=1))
def test_quoted_words_arrive_unchanged(commands):
    assert parse_commands("\n# comment\n\n".join(map(shlex.join, commands))) == commands


def test_inputs_stay_text(step):
    assert step("test", run='testbed run "$(id)" *', inventory="; a")[1] == [
        "testbed up; a",
        "testbed run $(id) *; a",
    ]


@pytest.mark.parametrize(
    "inputs",
    [{"run": ""}, {"run": "a && b"}, {"run": "a $B"}, {"run": "a 'b"}, {"budget": "5m"}, {"artifact": "a/b"},
     {"working-directory": "roles"}],
)  # fmt: skip
def test_bad_input_is_named_before_anything_runs(step, capsys, inputs):
    assert step("test", **inputs) == (12, [])
    assert f"with.{next(iter(inputs))}: " in capsys.readouterr().out


def test_the_first_failure_ends_the_step_with_its_status(step, monkeypatch):
    monkeypatch.setenv("FAILS", "search")
    assert step("test", run="testbed search a\ntestbed run b") == (10, ["testbed up", "testbed search a"])


def test_the_rule_for_dockers_firewall_is_removed_even_if_the_lab_is_not(step, monkeypatch):
    rule = "FORWARD -i tb-+ -o tb-+ -j ACCEPT"
    Path("rules").write_text("-P FORWARD DROP")
    assert step("test")[1][0] == f"iptables -I {rule}"
    Path("rules").write_text(f"-P FORWARD DROP\n-A {rule}")
    monkeypatch.setenv("FAILS", "down")
    status, calls = step("remove")
    assert (status, calls[-1]) == (10, f"iptables -D {rule}")


def test_the_runner_obeys_nothing_in_the_output(step, capsys):
    step("test")
    first, *_, last = capsys.readouterr().out.splitlines()
    assert last == f"::{first.removeprefix('::stop-commands::')}::"


def test_the_archive_that_the_runner_copies_has_no_link_that_loops_or_dangles():
    archive = subprocess.check_output(["git", "archive", "--worktree-attributes", "HEAD"], cwd=ROOT)
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        links = [ROOT / each.name for each in files if each.issym()]
    assert [link for link in links if link.resolve(strict=True) in link.parents] == []


def test_sudo_gets_the_names_of_the_jobs_variables_but_not_their_values(monkeypatch):
    monkeypatch.setattr(github_action.os, "geteuid", lambda: 1001)
    monkeypatch.setattr(github_action.os, "environ", {"PATH": "/bin", "HOME": "/home/a", "WORD": "hunter2"})
    command = github_action.as_root(github_action.Inputs([], "", Path()), "true")
    assert "--preserve-env=PATH,WORD" in command and "hunter2" not in str(command)


def pull_request(head):
    return {
        "pull_request": {
            "head": {"repo": {"full_name": head}},
            "base": {"repo": {"full_name": "a/b"}, "sha": "1f"},
        }
    }


@pytest.fixture
def on_event(step, monkeypatch):
    """Runs a diff for an event; returns its status, and the environment of each command."""
    monkeypatch.setattr(
        github_action.os, "environ", {"PATH": "/usr/bin:/bin", "RUNNER_TEMP": "/t", "TOKEN": "hunter2"}
    )
    environments = []

    def run(inputs, *command):
        environments.append(f"{github_action.as_root(inputs, *command)} {github_action.os.environ}")

    def take(name, event, **inputs):
        Path("event.json").write_text(json.dumps(event))
        github_action.os.environ |= {"GITHUB_EVENT_NAME": name, "GITHUB_EVENT_PATH": "event.json"}
        return step("test", run="testbed diff", **inputs)[0], environments

    monkeypatch.setattr(github_action, "run", run)
    monkeypatch.setattr(github_action, "forward_rules", lambda _inputs: [])
    return take


@pytest.mark.parametrize(
    ("name", "event", "revision"),
    [
        ("pull_request", pull_request("a/b"), "1f"),
        ("push", {"before": "2e"}, "2e"),
        ("push", {"before": "00"}, ""),
    ],
)
def test_a_diff_gets_the_revision_of_its_event_and_no_lab_of_the_project(on_event, name, event, revision):
    status, (only,) = on_event(name, event)
    assert (status, f"TESTBED_REVISION={revision}" in only, "hunter2" in only) == (0, bool(revision), True)


def test_the_code_of_a_fork_gets_no_variable_of_the_job(on_event):
    status, (only,) = on_event("pull_request", pull_request("fork/b"))
    assert (status, "hunter2" in only) == (0, False)


@pytest.mark.parametrize(("name", "head"), [("pull_request_target", "a/b"), ("pull_request", "fork/b")])
def test_a_job_that_has_secrets_for_a_strangers_code_is_refused(on_event, name, head):
    assert on_event(name, pull_request(head), **{"cache-key": "secret"}) == (12, [])
