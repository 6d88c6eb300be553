# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `up` learns from the units that have failed on a twin's hosts."""

from __future__ import annotations

import json
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux import failed_units
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import kernel_limits, unit_logs
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.failure import explain_failure
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inherited_limits import limits_behind
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.playbooks import (
    FailedTask,
    PlaybookResult,
)
from hypothesis import given
from hypothesis import strategies as st

CEILINGS = {"NOFILE": 20_000, "MEMLOCK": 2**23, "NPROC": 4000}
DEFAULTS = {"NOFILE": 1024, "MEMLOCK": 2**23, "NPROC": 4000}
UNLIMITED = dict.fromkeys(CEILINGS, sys.maxsize)
HAPROXY = "[ALERT] (812) : [/usr/sbin/haproxy.main()] Cannot raise FD limit to 200031, limit is 20000."


def shown(name, state, sub_state, restarts, changed_us):
    return (
        f"Id={name}\nActiveState={state}\nSubState={sub_state}\nNRestarts={restarts}\n"
        f"StateChangeTimestampMonotonic={changed_us}\nLimitNOFILESoft=1024\nLimitMEMLOCKSoft=infinity\n"
    )


def entry(pid, message, at_us):
    return {"_PID": str(pid), "MESSAGE": message, "__MONOTONIC_TIMESTAMP": str(at_us)}


def test_failed_and_restarting_units_are_listed_but_not_one_that_recovered_long_ago():
    paragraphs = [
        shown("old.service", "failed", "failed", 0, 5),
        shown("waiting.service", "activating", "auto-restart", 0, 20),
        shown("looping.service", "active", "running", 7, 30),
        shown("recovered.service", "active", "running", 1, 5),
        shown("fine.service", "active", "running", 0, 40),
    ]
    units = failed_units.parse_units("\n".join(paragraphs), began_us=10)
    assert [unit["name"] for unit in units] == ["looping.service", "waiting.service", "old.service"]
    assert units[0]["soft_limits"] == {"NOFILE": 1024, "MEMLOCK": sys.maxsize, "NPROC": 0}


def test_systemds_lines_do_not_push_out_the_cause():
    entries = [entry(9, list(b"the cause"), 20), *[entry(1, "Failed", 30)] * 50]
    assert failed_units.last_lines(entries, 10) == ["the cause", *["Failed"] * failed_units.SYSTEMD_LINES]


def test_lines_of_an_earlier_try_are_shown_only_if_there_are_no_others():
    entries = [entry(9, "fixed", 5), entry(9, "new", 20)]
    assert failed_units.last_lines(entries, 10) == ["new"]
    assert failed_units.last_lines(entries, 30) == ["fixed", "new"]


@given(st.lists(st.text(), max_size=30), st.text(), st.integers(0, 15))
def test_whatever_a_host_prints_becomes_a_few_printable_lines(log, noise, count):
    unit = json.dumps({"name": "a.service", "lines": log})
    report = unit_logs.parse_report([noise, '{"ceilings": {}}', json.dumps({"name": "a\n"}), *[unit] * count])
    assert len(report.units) == min(count, failed_units.MAX_UNITS)
    lines = unit_logs.describe_logs({"n1": report})
    assert len(lines) <= failed_units.MAX_UNITS * (unit_logs.MAX_LINES + 1)
    assert all(line.isprintable() and len(line) < 2 * failed_units.MAX_LINE_CHARACTERS for line in lines)


def test_a_host_without_an_answer_is_not_taken_for_one_without_failed_units():
    assert unit_logs.parse_report(["python3: not found"]) is None
    assert unit_logs.describe_logs({"n1": None})
    assert not unit_logs.describe_logs({"n1": unit_logs.parse_report(['{"ceilings": {}}'])})


def test_a_unit_of_the_base_system_counts_only_if_it_failed_during_the_playbooks():
    units = [("systemd-modules-load.service", False), ("ssh.service", True), ("app.service", False)]
    lines = [json.dumps({"name": name, "is_recent": is_recent}) for name, is_recent in units]
    report = unit_logs.parse_report(['{"ceilings": {}}', *lines])
    assert [unit.name for unit in report.units] == ["ssh.service", "app.service"]


@pytest.mark.parametrize(
    ("script", "timeout_s"), [("exec yes", 600), ("exec cat /dev/zero", 600), ("exec sleep 600", 0.2)]
)
def test_an_endless_or_silent_answer_is_cut_off(script, timeout_s):
    began_s = time.monotonic()
    lines = unit_logs.read_bounded(["sh", "-c", script], Path(__file__), timeout_s)
    assert sum(map(len, lines)) < 2 * unit_logs.MAX_ANSWER_CHARACTERS
    assert time.monotonic() - began_s < 60


@pytest.mark.parametrize(
    ("line", "asked_for", "names"),
    [
        (HAPROXY, DEFAULTS, ["NOFILE"]),
        ("setrlimit(RLIMIT_NOFILE, 65535) failed (1: Operation not permitted)", DEFAULTS, ["NOFILE"]),
        ("ulimit: max locked memory: cannot modify limit: Operation not permitted", DEFAULTS, ["MEMLOCK"]),
        ("ulimit: max user processes: cannot modify limit: Operation not permitted", DEFAULTS, ["NPROC"]),
        ("max file descriptors [20000] for elasticsearch process is too low", UNLIMITED, ["NOFILE"]),
        ("max number of threads [4000] for user [es] is too low", UNLIMITED, ["NPROC"]),
        ("accept: Too many open files", UNLIMITED, ["NOFILE"]),
        ("accept: Too many open files", DEFAULTS, []),
        ("accept: Too many open files in system", UNLIMITED, []),
        ("Failed to lock memory: cannot allocate memory", UNLIMITED, ["MEMLOCK"]),
        ("Failed to lock memory: cannot allocate memory", DEFAULTS, []),
        ("fork: Resource temporarily unavailable", UNLIMITED, []),
        ("ulimit -n 4096\nbind failed", UNLIMITED, []),
    ],
)
def test_a_limit_is_named_only_if_this_machines_ceiling_explains_the_line(line, asked_for, names):
    assert [limit.name for limit in limits_behind(line, CEILINGS, asked_for)] == names
    assert not limits_behind(line, {}, asked_for)
    assert not limits_behind(line, {"NOFILE": 2**20}, asked_for)


@pytest.mark.parametrize(("provider", "has_hints"), [("container", True), ("vm", False)])
def test_the_error_names_units_and_limits_but_quotes_no_log(provider, has_hints):
    units = [
        unit_logs.FailedUnit(name="haproxy.service", lines=["hunter2", HAPROXY]),
        unit_logs.FailedUnit(name="thp.service", lines=["cannot create /sys/x: Read-only file system"]),
    ]
    reports = {"lb1": unit_logs.HostReport(ceilings=CEILINGS, units=units)}
    result = PlaybookResult(2, [FailedTask("lb1", "Start", "a.yml:1", "service", "hunter2")], [])
    lab = SimpleNamespace(cluster=SimpleNamespace(provider=provider), folder=Path("/site"), file="c.yml")
    text = "\n".join(explain_failure(result, reports, lab, Path("log")))
    assert "haproxy.service on lb1" in text
    assert "hunter2" not in text
    assert ("20,000" in text) == has_hints
    assert (kernel_limits.KERNEL_FILES in text) == has_hints


@pytest.mark.parametrize(
    ("message", "own", "is_advised"),
    [
        ("Failed to update apt cache after 5 retries: ", ["/ca/company.crt"], True),
        ("[SSL: CERTIFICATE_VERIFY_FAILED]", ["/ca/company.crt"], True),
        ("[SSL: CERTIFICATE_VERIFY_FAILED]", [], False),
        ("No package matching 'x' is available", ["/ca/company.crt"], False),
    ],
)
def test_a_failed_download_names_the_authorities_that_only_this_machine_trusts(message, own, is_advised):
    result = PlaybookResult(2, [FailedTask("lb1", "Fetch", "a.yml:1", "apt", message)], [])
    lab = SimpleNamespace(cluster=SimpleNamespace(provider="container"), folder=Path("/site"), file="c.yml")
    text = "\n".join(explain_failure(result, {}, lab, Path("log"), own_authorities=list(map(Path, own))))
    assert ("trusted_authorities: [/ca/company.crt]" in text) == is_advised
