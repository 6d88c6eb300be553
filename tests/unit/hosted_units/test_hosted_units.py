# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""supervisor's files, states and logs, and users' services, as units."""

from __future__ import annotations

from dataclasses import replace
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux import (
    supervisor_config,
    supervisor_logs,
    user_units,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.hosted_units import is_hosted
from ansible_collections.foundation.testbed.plugins.module_utils.linux.supervisor_config import (
    Daemon,
    Definition,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.supervisor_programs import Program
from ansible_collections.foundation.testbed.plugins.module_utils.linux.supervisor_units import states_of
from ansible_collections.foundation.testbed.plugins.module_utils.linux.unit_jobs import Starter
from hypothesis import given
from hypothesis import strategies as st

MAIN = """
[unix_http_server]
[rpcinterface:supervisor]
[supervisorctl]
serverurl=unix://%(here)s/own.sock ; a comment
[include]
files = conf.d/*.conf
"""
PROGRAMS = """
[program:web]
autorestart=false
[program:work]
numprocs=2
process_name=%(program_name)s_%(process_num)02d
[group:shop]
programs=work
"""
WEB = Definition(Daemon("supervisor.service", "/etc/s.conf"), "program:web", "/etc/s.conf", "web", "web")
UP = Starter(is_up=True, is_starting=False)
APP = user_units.User("app", 1000, 1000)


@pytest.fixture
def files(tmp_path, monkeypatch):
    monkeypatch.setattr(supervisor_config, "UNIT_FOLDERS", (str(tmp_path),))
    monkeypatch.setattr(supervisor_config, "_last", {})
    (tmp_path / "supervisor.service").write_text(f"ExecStart=/opt/bin/supervisord -n -c {tmp_path}/main.conf")
    (tmp_path / "main.conf").write_text(MAIN)
    (tmp_path / "conf.d").mkdir()
    (tmp_path / "conf.d/shop.conf").write_text(PROGRAMS)
    return tmp_path


def test_each_process_is_a_unit_and_a_later_file_amends_its_section(files):
    web, *workers = supervisor_config.definitions()
    assert [(one.unit, one.full_name) for one in workers] == [
        (f"shop-work_0{number}.supervisor.service", f"shop:work_0{number}") for number in (0, 1)
    ]
    assert (web.autorestart, web.daemon.client) == ("false", "/opt/bin/supervisorctl")
    assert web.daemon.url == f"unix://{files}/own.sock"
    (files / "conf.d/zz.conf").write_text("[program:web]\nautorestart=yes")
    web = supervisor_config.definitions()[0]
    assert (web.autorestart, web.file) == ("true", str(files / "conf.d/shop.conf"))


@pytest.mark.parametrize("main", [MAIN.replace("[unix_http_server]", ""), "no section"])
def test_a_daemon_that_takes_no_commands_has_no_units(files, main):
    (files / "main.conf").write_text(main)
    assert supervisor_config.definitions() == []


@given(
    st.dictionaries(
        st.sampled_from(["numprocs", "process_name", "startretries"]), st.text("%(s)d0-9 ", max_size=6)
    )
)
def test_any_settings_give_names_of_hosted_units(settings):
    programs = supervisor_config.programs_in({"program:a b": settings}, WEB.daemon, {"program:a b": ""})
    assert all(is_hosted(one.unit) and " " not in one.unit for one in programs)


@pytest.mark.parametrize(
    ("state", "status", "autorestart", "active"),
    [
        ("EXITED", -1, "false", "failed"),
        ("EXITED", -1, "unexpected", "activating"),
        ("EXITED", 0, "unexpected", "inactive"),
        ("EXITED", 0, "true", "activating"),
        ("BACKOFF", 0, "false", "activating"),
        ("FATAL", 0, "true", "failed"),
        ("STOPPED", 0, "true", "inactive"),
    ],
)
def test_a_program_without_a_process_is_down_unless_supervisor_will_start_it(
    state, status, autorestart, active
):
    program = Program(replace(WEB, autorestart=autorestart), state, started_wall_s=1, status=status)
    assert states_of(program, "", UP)[0] == active


def test_a_program_waits_for_its_daemon_only_if_both_will_start():
    assert states_of(Program(WEB), "", UP)[0] == "activating"
    assert states_of(Program(WEB), "", Starter(is_up=False, is_starting=False))[0] == "inactive"
    assert states_of(Program(replace(WEB, autostart=False)), "", UP)[0] == "inactive"


def test_the_daemon_s_log_says_how_a_program_has_ended_and_whether_it_was_told_to():
    lines = [
        "2027-01-06 05:58:11,036 WARN exited: mailer (exit status 2; not expected)",
        "2027-01-06 05:58:15,440 WARN exited: web (terminated by SIGKILL; not expected)",
        "2027-01-06 05:58:16,000 INFO spawned: 'web' with pid 7",
        "2027-01-06 05:58:19,311 WARN stopped: web (terminated by SIGTERM)",
    ]
    ends = [(end.name, end.status, end.was_asked) for end in supervisor_logs.ends_in(lines)]
    assert ends == [("mailer", 2, False), ("web", 137, False), ("web", 143, True)]


def test_each_new_line_is_read_once_also_after_a_truncation(tmp_path):
    log = tmp_path / "log"
    positions = {}
    log.write_text("old\n")
    supervisor_logs.skip_to_end([str(log)], positions)
    read = []
    for text in ("old\none\ntw", "old\none\ntwo\n", "new\n"):
        log.write_text(text)
        read += [line for _at_ns, line in supervisor_logs.new_lines([str(log), "/dev/stdout"], positions)]
    assert read == [b"one\n", b"two\n", b"new\n"]


@pytest.mark.parametrize(
    ("group", "unit"),
    [
        ("user@1000.service/app.slice/web.service", "web.app.user.service"),
        ("user@1000.service/app.slice/web.service/libpod-payload-1", "web.app.user.service"),
        ("user@1000.service/init.scope", None),
        ("user@1000.service/session.slice/dbus.service", None),
        ("user@1001.service/app.slice/web.service", None),
    ],
)
def test_a_process_belongs_to_the_service_of_a_user_who_lingers(group, unit):
    with mock.patch.object(user_units, "lingering", lambda: [APP]):
        assert user_units.unit_in(f"0::/user.slice/user-1000.slice/{group}\n") == unit
        assert unit is None or user_units.named([unit]) == {unit: user_units.UserUnit(APP, "web.service")}
