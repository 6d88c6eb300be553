# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which programs belong to a unit, and when one of them is missing."""

from __future__ import annotations

import os
import subprocess
import sys
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.unit_programs import (
    Member,
    companions,
    program_name,
    programs_of,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.processes import read_process
from ansible_collections.foundation.testbed.plugins.module_utils.services import PeerGroup
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import wholeness
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import SiteMap, UnitPrograms
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.companions import missing_programs
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.wholeness import differences

UNIT = "app.service"
GROUP = PeerGroup("web/app", UNIT, ["web1", "web2"])


@pytest.mark.parametrize(
    ("executable", "arguments", "name"),
    [
        ("/usr/bin/tail", ["tail", "-f", "queue"], "tail"),
        ("/opt/app (deleted)", ["app", "worker", "--id=7"], "app worker"),
        ("/usr/bin/python3.11", ["python3", "-u", "/srv/manage.py", "rqworker", "low"], "manage.py rqworker"),
        ("/usr/bin/python3.11", ["python3", "-m", "http.server", "80"], "http.server"),
        ("/usr/bin/python3.11", ["gunicorn: worker [shop]"], "python3.11"),
        ("/usr/bin/dash", ["sh", "-ec", "secret"], "dash"),
        ("/bin/busybox", ["tail", "-f"], "tail"),
        ("/usr/lib/postgresql/15/bin/postgres", ["postgres: walwriter ", "", ""], "postgres"),
        ("/usr/bin/perl", [], "perl"),
    ],
)
def test_a_program_is_named_by_its_file_or_script_and_its_subcommand(executable, arguments, name):
    assert program_name(executable, arguments) == name


@pytest.mark.parametrize(
    ("main", "others", "names"),
    [
        ("app", [Member(2, 1, "indexer", 99), Member(3, 0, "daemon", 101)], ["indexer", "daemon"]),
        ("app", [Member(2, 1, "app", 99), Member(3, 1, "sleep", 99), Member(4, 1, "convert", 60)], []),
        ("cron", [Member(2, 1, "cron", 99), Member(3, 2, "dash", 99), Member(4, 3, "backup", 99)], []),
        ("dockerd", [Member(2, 1, "docker-proxy", 99), Member(3, 1, "containerd", 99)], ["containerd"]),
        ("containerd", [Member(2, 0, "containerd-shim-runc-v2", 99)], []),
        ("master", [Member(2, 1, "qmgr", 99, ["socket:[1]"]), Member(3, 1, "imap", 99)], []),
        ("app", [Member(2, 1, "app", 99, ["socket:[1]"]), Member(3, 1, "indexer", 99)], ["indexer"]),
    ],
)
def test_a_companion_starts_with_its_unit_and_not_on_demand(main, others, names):
    members = [Member(1, 0, main, 100, ["socket:[1]"]), *others]
    assert [member.program for member in companions(members, 1)] == names


@pytest.mark.parametrize(("passed", "names"), [("", ["cat"]), ("own.fileno()", [])])
def test_a_real_child_is_a_companion_unless_it_has_a_socket_of_its_parent(passed, names):
    script = (
        "import socket, subprocess; own = socket.socket(); "
        f"child = subprocess.Popen('cat', pass_fds=[{passed}]); print(child.pid, flush=True); child.wait()"
    )
    command = [sys.executable, "-c", script]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=os.environ) as parent:
        processes = [read_process(parent.pid), read_process(int(parent.stdout.readline()))]
        programs = UnitPrograms.model_validate(programs_of(processes, parent.pid))
    assert list(programs.companions) == names
    assert "cat" in programs.running


def site(**ages_s):
    """Return a map in which the indexer has these ages on some hosts."""
    programs = {}
    for node in GROUP.nodes:
        own = {"indexer": ages_s[node]} if node in ages_s else {}
        programs[node] = {UNIT: UnitPrograms(running={"app": 100, **own}, companions=own)}
    return SiteMap(running={node: [UNIT] for node in GROUP.nodes}, programs=programs)


@pytest.mark.parametrize(
    ("baseline", "now", "nodes"),
    [
        (site(web1=40, web2=40), site(web1=90), [["web2"]]),
        (site(web1=40), site(web1=1), [["web1"]]),
        (site(web1=40), site(web1=5), []),
        (site(web1=40), site(web2=5), []),
        (site(web1=20), site(), []),
        (site(web1=40), site().model_copy(update={"running": {"web1": [], "web2": [UNIT]}}), []),
        (site(web1=40), site().model_copy(update={"programs": {}}), []),
    ],
    ids=["gone", "may still fail", "back", "moved", "never lasted", "unit down", "not told"],
)
def test_a_lasting_companion_must_run_on_as_many_hosts_but_no_reset_waits_for_it(baseline, now, nodes):
    assert [one.nodes for one in missing_programs(baseline, now, [GROUP])] == nodes
    assert differences(baseline, now, [GROUP]) == []


@pytest.mark.parametrize(
    ("first", "later", "is_demanded"),
    [
        (site(web1=40), [], True),
        (site(web1=4), [site(web1=20), site(web1=31)], True),
        (site(web1=4), [site(web1=20), site()], False),
    ],
)
def test_a_young_companion_is_watched_until_it_has_ended_or_lasted(monkeypatch, first, later, is_demanded):
    monkeypatch.setattr(wholeness, "AGAIN_S", 0.0)
    cartographer = mock.Mock(sockets=mock.Mock(side_effect=later))
    baseline = wholeness.await_companions(first, cartographer, lambda: False)
    assert cartographer.sockets.call_count == len(later)
    assert bool(list(missing_programs(baseline, site(), [GROUP]))) == is_demanded


@pytest.mark.parametrize(("other_had", "is_missing"), [({}, False), ({"indexer": 40}, True)])
def test_another_unit_may_take_a_program_over_but_its_own_one_does_not_count(other_had, is_missing):
    baseline = site(web1=40)
    baseline.programs["web1"]["other.service"] = UnitPrograms(running=other_had)
    now = site()
    now.programs["web1"]["other.service"] = UnitPrograms(running={"indexer": 9})
    assert bool(list(missing_programs(baseline, now, [GROUP]))) == is_missing
