# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the watcher makes of real shells: each kind of hidden failure, beside the nearest correct job."""

from __future__ import annotations

import json
import os
import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.jobs import intentions
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.job import JobState
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.steps import Step
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.watching import Seen, judge, with_seen
from ansible_collections.foundation.testbed.plugins.module_utils.tracing import ptrace
from ansible_collections.foundation.testbed.tests.support.python_path import python_path
from hypothesis import given, settings
from hypothesis import strategies as st

# Runs in a process of its own, as a tracer waits for any child. A shell stands in for the service manager.
WATCH = """
import json, os, pathlib, subprocess, sys
from ansible_collections.foundation.testbed.plugins.module_utils.jobs import steps, watcher, watching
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
    own.roots[0].parent = steps.Step("shell", source="", status=0)  # the script that cron starts for a job
    print(json.dumps([own.roots[0].status, watching.judge(own.roots, [])]))
"""
SCRIPTS = {
    "broken": "echo 'cannot open the index' >&2; exit 3",
    "noisy": "unalias ls 2>/dev/null\necho 'no strings' >&2; exit 1",
    "quiet": "exit 1",
    "logs-itself": "echo no space > own.log; exit 1",
    "dumps": "cat /no/db | gzip > dump.gz\necho done",
    "tidies": "ls /no/*.old 2>/dev/null | xargs -r rm",
    "filters": "echo start\necho harmless 2>&1 | grep -v harmless",
    "aborts": "set -e\ngrep needed /dev/null\necho harmless | grep -v harmless",
    "alerts": "echo looking\ngrep -q nothing /dev/null && echo alert",
    "echoes": "echo 'ERROR: no database'; exit 1",
    "waives-another": "cat /no/lock || true\ncat /no/db | gzip > dump.gz",
    "waives-its-own": "cat /etc/passwd | gzip > dump.gz\ncat /no/db | cat || true",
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
    "flock lock no-such; echo done": "no-such",
    "find /dev/null -exec no-such {} ';'": "no-such",
    "find /dev/null -exec /no/such {} ';' 2>/dev/null; echo done": "/no/such",
    "no-such; echo harmless | grep -v harmless": "no-such",
    "./waives-another": "/no/db",
    "./echoes | cat": "no database",
    "perl -e 'print qq(the backup has failed); exit 1' 2>&1 | cat": "has failed",
    "./broken 2>&1 | grep index": "cannot open the index",
}
PASSED = [
    "echo fine | gzip > dump.gz",
    "echo warning >&2",
    "cat /no/db || true",
    "cat /no/db | cat || true",
    "(cat /no/db || true) | cat",
    "no-such || true",
    "flock lock no-such || true",
    "flock lock false; echo done",
    "find /dev/null -exec false {} ';'",
    "perl -e 'system(@ARGV)' no-such",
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
    "echo harmless 2>&1 | grep -v harmless",
    "cd / && echo a | grep -Ev 'a|b;c' | grep -v d",
    "grep ERROR /dev/null",
    "./filters",
    "./waives-its-own",
    "echo an error | diff - /dev/null | cat",
    "perl -e 'print qq(failed); exit 3' | cat",
    "ls /no/*.old 2>/dev/null | wc -l > count",
    "if cat /no/db 2>&1 | grep -q 'No such'; then echo create; fi",
    "perl -e 'system(q(no-such; exit $?)); exit 0'",
]
SKIPPED = [
    "grep -q nothing /dev/null && echo alert",
    "echo a | grep -q 10.0.0.9 && echo backup",
    "mountpoint -q /proc/self/fd && echo backup",
    "expr 1 = 2 && echo backup",
    "[ $(date +%Y) = 1999 ] && echo backup",
    "./alerts",
    "echo a | grep 10.0.0.9 && echo backup",
    "./quiet && echo a | grep -v a",
    "! grep -q root /etc/passwd && echo alert",
    "ls /no/*.old >/dev/null 2>&1 && echo tidy",
    "[ -d / ] || exit 1; echo looking; grep -q nothing /dev/null && echo alert",
    "run-parts --exit-on-error --regex '^alerts$' .",
]
FAILED = {
    "./quiet": "",
    "no-such >/dev/null 2>&1": "no-such",
    "cat /no/db | grep -q x && echo alert": "/no/db",
    "cd / && false": "",
    "./broken 2>&1 | grep -v index": "",
    "./quiet | grep -v a | grep -v b": "",
    "echo a | grep -q done": "",
    "echo a | grep done >/dev/null": "",
    "grep ERROR /no/log": "/no/log",
    "./aborts": "",
    "ls /no/folder && echo backup": "/no/folder",
    "! grep -q nothing /dev/null && ./broken": "cannot open the index",
    "mountpoint -q /proc/self/fd && echo backup || { echo 'not mounted' >&2; exit 1; }": "not mounted",
    "grep -q up /dev/null && exit 0; echo 'it is down'; exit 1": "it is down",
    "perl -e 'system(q(echo a | grep b)) and warn qq(no b); exit 1'": "no b",
    "perl -e 'system(q(grep -q b /dev/null && echo x)) and warn qq(no b); exit 1'": "no b",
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
    output = subprocess.check_output(arguments, cwd=folder, env=os.environ | python_path(), timeout=120)
    answers = map(json.loads, output.splitlines())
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


@pytest.mark.parametrize("seen", [Seen(was_told_no=True), Seen(has_found_nothing=True)])
def test_a_timer_that_ends_with_a_test_fails_as_systemd_says(seen):
    assert with_seen(JobState(status=1), seen, ignores_status=False).status == 1


@pytest.mark.parametrize(("ending", "is_hidden"), [("; echo done", True), (" || echo no right", False)])
def test_a_file_that_the_shell_cannot_open_is_no_missing_command(ending, is_hidden):
    errors = "/bin/sh: 1: cannot create /proc/sys/vm/drop_caches: Permission denied\n"
    source = f"echo 3 > /proc/sys/vm/drop_caches{ending}"
    seen = judge([Step("sh", source=source, status=0, errors=errors)], [])
    assert (bool(seen.hidden), seen.missing) == (is_hidden, "")


@settings(max_examples=50, derandomize=True)
@given(st.text("ab |&;#\n\\$(`"), st.text(min_size=1))
def test_no_text_waives_a_failure_without_saying_so(source, program):
    assert not intentions.waives(source, program)
    assert not (intentions.ignores_result(source, program) and intentions.is_condition(source, program))
