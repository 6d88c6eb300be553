# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a table of cron is read and rewritten, and what the runs of a job show."""

from ipaddress import IPv4Interface
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.cron_tables import (
    cron_lines,
    main_program,
    with_job_due,
)
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.schedules import read_schedule
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.timers import blocker_of
from ansible_collections.foundation.testbed.plugins.module_utils.lab.site_node import OUTSIDE_ADDRESS
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.job_verdicts import (  # noqa: E501
    job_items,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.site_jobs import (
    LONGEST_ERROR,
    Job,
    JobRun,
    batches,
    places_of,
    wanted_jobs,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.known_secrets import KnownSecrets
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.outside_calls import OutsideCalls
from hypothesis import given
from hypothesis import strategies as st

LINES = st.sampled_from(
    [
        "",
        "# a comment",
        "#Ansible: a name",
        "PATH=/bin",
        "1 2 * * * root a",
        "@daily root b",
        "@reboot root c",
        "61 2 * * * root d",
        "1 2 * * tuesday root e",
        "nonsense",
    ]
)


@pytest.mark.parametrize(
    ("schedule", "is_plain"),
    [
        ("*/5 0-23/2 1,15 jan-mar Mon-Fri", True),
        ("0 0 * * 7", True),
        ("@midnight", True),
        ("60 * * * *", False),
        ("* * 0 * *", False),
        ("*/0 * * * *", False),
        ("mon * * * *", False),
        ("@sometimes", False),
        ("0 0 * * tuesday", False),
        ("0/1 * * * *", False),
    ],
)
def test_only_a_schedule_that_every_cron_takes_is_replaced(schedule, is_plain):
    assert (schedule in with_job_due(f"{schedule}\troot true\n", 1, "/shell")) != is_plain


def test_a_job_has_its_name_and_the_variables_before_it():
    table = 'SHELL = "/bin/bash"\n#Ansible: nightly\n1 2 * * * a=b run\nSHELL=/bin/sh\n@daily other\n'
    first, second = cron_lines(table)
    assert (first.title, first.rest, first.variables) == ("nightly", "a=b run", {"SHELL": "/bin/bash"})
    assert (second.title, second.variables) == ("", {"SHELL": "/bin/sh"})


@given(st.lists(LINES, max_size=8), st.sampled_from(["", "\n"]), st.data())
def test_one_job_becomes_due_and_what_cron_refuses_stays(lines, end, data):
    table = "\n".join(["3 4 * * * root first", *lines]) + end
    chosen = data.draw(st.sampled_from([line for line in cron_lines(table) if read_schedule(line.schedule)]))
    rewritten = with_job_due(table, chosen.number, "/shell")
    (due,) = (line for line in cron_lines(rewritten) if line.schedule == "@reboot")
    assert (due.rest, due.variables) == (chosen.rest, chosen.variables | {"SHELL": "/shell"})
    assert rewritten.endswith("\n") == table.endswith("\n")
    assert [line.schedule for line in cron_lines(rewritten) if not line.is_plain] == [
        line.schedule for line in cron_lines(table) if not line.is_plain
    ]


@given(st.text())
def test_any_text_can_be_read_as_a_table(text):
    for line in cron_lines(text):
        assert isinstance(with_job_due(text, line.number, "/shell"), str)
        assert main_program(line.rest)


@pytest.mark.parametrize(
    "command",
    ["cd /srv && PASSWORD=secret /usr/bin/dump -psecret > /x", "perl -e 'sleep rand(9)' && dump 'a;secret'"],
)
def test_a_job_is_named_after_its_program_and_never_after_an_argument(command):
    assert main_program(command) == "dump"


TIMER = {"LoadState": "loaded", "ActiveState": "active", "SubState": "waiting", "WantedBy": "timers.target"}


@pytest.mark.parametrize(
    ("timer", "service", "can_run"),
    [
        ({}, {}, True),
        ({"WantedBy": ""}, {}, False),
        ({"SubState": "elapsed"}, {}, False),
        ({}, {"LoadState": "not-found"}, False),
        ({}, {"RemainAfterExit": "yes"}, False),
    ],
)
def test_a_timer_can_run_only_if_it_does_so_again_after_a_boot(timer, service, can_run):
    assert (not blocker_of(TIMER | timer, {"LoadState": "loaded"} | service)) == can_run


def job(host="a", **keys):
    return Job(**{"host": host, "name": "x.timer", "title": "x.timer", "handle": {}, "files": ["/x"], **keys})


@pytest.mark.parametrize(
    ("verbs", "is_wanted"),
    [([], False), (["wrote"], True), (["enabled"], True), (["wrote", "enabled", "disabled"], False)],
)
def test_a_job_that_cannot_run_counts_only_if_the_playbooks_mean_it_to(verbs, is_wanted):
    origins = [
        Origin(host="a", verb=verb, name="/x" if verb == "wrote" else "x.timer", place="p") for verb in verbs
    ]
    assert bool(wanted_jobs([job(blocker="it is off")], origins)) == is_wanted


def test_hosts_run_a_job_together_only_if_their_schedules_say_so():
    jobs = [job("a", schedule="1"), job("b", schedule="1"), job("c", schedule="2"), job("d"), job("e")]
    assert [[one.host for one in batch] for batch in batches(jobs)] == [["a", "b"], ["c"], ["d"], ["e"]]


@pytest.mark.parametrize(
    ("tries", "status"),
    [
        ([{"status": 0}], "passed"),
        ([{"status": 1}, {"status": 0}], "passed"),
        ([{"status": 1}, {"status": 1}], "failed"),
        ([{"blocker": "it is off"}], "failed"),
        ([{"status": 0, "hidden": "a fails in a pipe"}] * 2, "failed"),
        ([{"status": 0, "hidden": "a fails in a pipe", "refused": ["far.test"]}] * 2, "not checked"),
        ([{"status": 0, "hidden": "no a", "missing": "a", "refused": ["far.test"]}] * 2, "failed"),
        ([{"status": 1, "flaw": "deletes a log"}, {"status": 0}], "failed"),
        ([{"status": 0, "refused": ["far.test"]}], "not checked"),
        ([{"status": 7, "refused": ["far.test"]}] * 2, "not checked"),
        ([{"status": 127, "refused": ["far.test"]}] * 2, "failed"),
        ([{"status": 1, "output": "cannot open /dev/sda"}] * 2, "not checked"),
        ([{"status": 2, "output": "checkarray: E: MD subsystem not loaded"}] * 2, "not checked"),
        ([{"status": 1, "output": "cannot open /dev/null/x"}] * 2, "failed"),
        ([{"obstacle": "it has not ended"}], "not checked"),
    ],
)
def test_the_runs_of_a_job_decide_its_result_on_the_worst_host(tries, status):
    runs = [JobRun(job=job("a"), has_ended=True, status=0, from_s=0, to_s=1)]
    runs += [JobRun(job=job("b"), has_ended=True, from_s=0, to_s=1, **keys) for keys in tries]
    (item,) = job_items(runs, [])
    assert (item.status, item.hosts[-1]) == (status, "b")


@pytest.mark.parametrize(
    ("of_peer", "status"),
    [
        ({"status": 0}, "passed"),
        ({"status": 1}, "failed"),
        ({"obstacle": "no", "is_skipped": True}, "not checked"),
    ],
)
def test_a_job_that_a_standby_skips_has_the_result_of_its_peer(of_peer, status):
    standby = JobRun(job=job("a"), has_ended=True, from_s=0, to_s=1, obstacle="no", is_skipped=True)
    (item,) = job_items([standby, JobRun(job=job("b"), has_ended=True, from_s=0, to_s=1, **of_peer)], [])
    assert item.status == status


@pytest.mark.parametrize(
    ("output", "quoted"),
    [
        ("starting\ndone\n", "done"),
        ("An error was met:\n\n  no lock\nbye", "An error was met: no lock"),
        ("error 1\nerror 2\nerror 3\nbye", "error 1 … error 3"),
    ],
)
def test_a_failed_job_is_quoted_with_its_first_and_last_error(output, quoted):
    assert JobRun(job=job(), has_ended=True, from_s=0, to_s=1, output=output).error_line == quoted


def test_a_quoted_error_that_is_cut_within_a_secret_does_not_show_its_start():
    secret = "s3cret-of-the-database"
    output = f"error {'x' * (LONGEST_ERROR - 25)} {secret}\nerror 2"
    quoted = JobRun(job=job(), has_ended=True, from_s=0, to_s=1, output=output).error_line
    assert "s3cret" not in KnownSecrets.of([secret]).hide_in_quote(quoted)


def test_a_job_gets_the_outside_calls_of_its_own_host_and_time_unless_they_happen_anyway():
    hosts = {
        name: SimpleNamespace(interfaces={"eth0": IPv4Interface(f"10.0.0.{last}/24")})
        for name, last in (("a", 2), ("b", 3))
    }
    twin = SimpleNamespace(floating_addresses=["10.0.0.9"])
    calls = OutsideCalls(SimpleNamespace(hosts=hosts, twin=twin, gateways=[IPv4Interface("10.0.0.1/24")]))
    for sender, wanted, at_s in (
        ("10.0.0.2", "192.0.2.123", 1),
        *(("10.0.0.2", wanted, 5) for wanted in ("192.0.2.123", "far.test", OUTSIDE_ADDRESS, "10.0.0.3")),
        *(("10.0.0.2", wanted, 5) for wanted in ("10.0.0.9", "224.0.0.18", "10.0.0.255", "10.0.0.77")),
        ("10.0.0.3", "192.0.2.4", 5),
    ):
        calls.note(sender, wanted, at_s)
    assert calls.during("a", 4, 6, [(4, 6)]) == ["far.test", "10.0.0.77"]


def test_an_error_leads_to_the_task_that_created_the_folder_of_its_file():
    job = Job(host="web1", name="logrotate.timer", handle={})
    folders = ["/var/log", "/var/log/proxy/", "/var/log/prox"]
    origins = [Origin(host="web1", verb="created", name=name, place="a:1") for name in folders]
    error = 'error: skipping "/var/log/proxy/access.log" because parent directory has insecure permissions'
    assert places_of(job, origins, error) == ["a:1 created /var/log/proxy/"]
