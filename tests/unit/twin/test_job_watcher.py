# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the watcher makes of real shells: each kind of hidden failure, beside the nearest correct job."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.jobs import intentions
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.job import JobState
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.watching import Seen, with_seen
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace
from hypothesis import given, settings
from hypothesis import strategies as st

# Runs in a process of its own, as a tracer waits for any child. A shell stands in for the service manager.
WATCH = """
import json, os, pathlib, subprocess, sys
from ansible_collections.foundation.testbed.plugins.module_utils.jobs import watcher, watching
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace
group = pathlib.Path("/proc/self/cgroup").read_text().split()[0].rpartition("/")[2]
for command in json.loads(sys.argv[2]):
    script = 'echo; read go; "$0" -c "$1" >output 2>&1 </dev/null; exit'
    manager = subprocess.Popen(["sh", "-c", script, sys.argv[1], command], stdin=-1, stdout=-1)
    manager.stdout.readline()
    own = watcher.Watcher(manager.pid, group)
    assert own.attach()
    manager.stdin.close()
    while not own.roots or own.running():
        for event in ptrace.wait():
            own.handle(*event)
    print(json.dumps([own.roots[0].status, watching.judge(own.roots, [])]))
"""
SCRIPTS = {
    "broken": "echo 'cannot open the index' >&2; exit 3",
    "noisy": "unalias ls 2>/dev/null\necho 'no strings' >&2; exit 1",
    "quiet": "exit 1",
    "logs-itself": "echo no space > own.log; exit 1",
    "dumps": "cat /no/db | gzip > dump.gz\necho done",
    "tidies": "ls /no/*.old 2>/dev/null | xargs -r rm",
    "alerts": "echo looking\ngrep -q nothing /dev/null && echo alert",
}
HIDDEN = {
    "cat /no/db | gzip > dump.gz": "/no/db",
    "cat /no/db 2>/dev/null | gzip > dump.gz": "/no/db",
    "cat /no/db | gzip > dump.gz || echo alert": "/no/db",
    "nice cat /no/db | sort | cat": "/no/db",
    "./dumps >/dev/null 2>&1": "/no/db",
    "./noisy | cat": "no strings",
    "./broken 2>&1 | cat": "cannot open the index",
    "./broken >> log 2>&1 &": "cannot open the index",
    "./broken >/dev/null 2>&1 & wait": "cannot open the index",
    "no-such 2>&1 | cat": "no-such",
    "/no/such | cat": "/no/such",
    "no-such; echo done": "no-such",
    "no-such >/dev/null 2>&1; echo done": "no-such",
    "nice no-such; echo done": "no-such",
}
PASSED = [
    "echo fine | gzip > dump.gz",
    "echo warning >&2",
    "cat /no/db || true",
    "cat /no/db | cat || true",
    "(cat /no/db || true) | cat",
    "no-such || true",
    "if no-such --version >/dev/null 2>&1; then echo new; fi",
    "if cat /no/db | grep -q x; then echo found; fi",
    "grep nothing /dev/null | cat",
    "echo a | diff - /dev/null 2>&1 | cat",
    "./tidies >/dev/null 2>&1",
    "echo $(ls /no/*.old 2>/dev/null | wc -l)",
    "trap '' PIPE; yes | head -1",
    "./broken & wait $! || echo handled",
    "(echo started >&2; exec sleep 9) & kill $!",
    "echo later >&2 &",
    "perl -e 'system(q(no-such; exit $?)); exit 0'",
]
SKIPPED = [
    "grep -q nothing /dev/null && echo alert",
    "echo a | grep -q 10.0.0.9 && echo backup",
    "mountpoint -q /proc/self/fd && echo backup",
    "expr 1 = 2 && echo backup",
    "[ $(date +%Y) = 1999 ] && echo backup",
    "./alerts",
]
FAILED = {
    "./quiet": "",
    "no-such >/dev/null 2>&1": "no-such",
    "cat /no/db | grep -q x && echo alert": "/no/db",
    "cd / && false": "",
    "./logs-itself && echo ping": "",
    "cd /no/folder && echo backup": "/no/folder",
    "./broken >/dev/null 2>&1 && echo ping": "cannot open the index",
}


@pytest.fixture(scope="module", params=["dash", "bash"])
def states(request, tmp_path_factory):
    if ptrace.obstacle():
        pytest.skip("needs ptrace")
    folder = tmp_path_factory.mktemp("jobs")
    for name, script in SCRIPTS.items():
        (folder / name).write_text(f"#!/bin/{request.param}\n{script}\n")
        (folder / name).chmod(0o755)
    commands = [*HIDDEN, *PASSED, *SKIPPED, *FAILED]
    arguments = [sys.executable, "-c", WATCH, request.param, json.dumps(commands)]
    answers = map(json.loads, subprocess.check_output(arguments, cwd=folder, timeout=120).splitlines())
    return {
        command: with_seen(JobState(status=status), Seen(*seen), ignores_status=True)
        for command, (status, seen) in zip(commands, answers, strict=True)
    }


@pytest.mark.parametrize("command", HIDDEN)
def test_a_failure_that_nothing_handles_is_quoted_wherever_its_message_went(states, command):
    assert states[command].hidden
    assert HIDDEN[command] in states[command].output


@pytest.mark.parametrize("command", PASSED)
def test_a_handled_failure_or_mere_error_output_passes(states, command):
    assert states[command] == JobState(status=0)


@pytest.mark.parametrize("command", SKIPPED)
def test_a_silent_test_that_says_no_skips_a_job(states, command):
    assert (states[command].is_skipped, states[command].status) == (True, 0)


@pytest.mark.parametrize("command", FAILED)
def test_any_other_status_stays_a_failure(states, command):
    assert states[command].status
    assert FAILED[command] in states[command].output


def test_a_missing_command_is_named_as_the_cause_of_a_failed_pipe(states):
    assert states["no-such 2>&1 | cat"].missing == "no-such"


def test_a_timer_that_ends_with_a_test_fails_as_systemd_says():
    assert with_seen(JobState(status=1), Seen(was_told_no=True), ignores_status=False).status == 1


@settings(max_examples=50, derandomize=True)
@given(st.text("ab |&;#\n\\$(`"), st.text(min_size=1))
def test_no_text_waives_a_failure_without_saying_so(source, program):
    assert not intentions.waives(source, program)
    assert not (intentions.ignores_result(source, program) and intentions.is_condition(source, program))
