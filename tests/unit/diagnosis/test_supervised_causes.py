# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A program under supervisor that stays down gets its own cause, and a fix in supervisor's terms."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import (
    ProgramChange,
    Topic,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.remedies.tasks import tasks_text
from ansible_collections.foundation.testbed.tests.support.scenes import (
    KILLED,
    NGINX,
    REBOOT,
    after_crash,
    diagnosis_of,
)
from pydantic import ValidationError

pytestmark = pytest.mark.usefixtures("project")
PROGRAM = {
    "section": "program:web",
    "group": "web",
    "client": "/usr/bin/supervisorctl",
    "main_file": "/etc/supervisor/supervisord.conf",
    "includes": ["/etc/supervisor/conf.d/*.conf"],
    "user": "shop",
}


def facts(**keys):
    return {"program": PROGRAM | keys}


def after_boot(**keys):
    ledger = [{"event": "unhealthy", "node": "web1", "abandoned": [NGINX]}]
    return diagnosis_of(REBOOT, "server down", ledger=ledger, **keys)


def test_autorestart_is_amended_in_a_file_that_supervisor_reads_last():
    found = after_crash(nginx=facts(autorestart="false"))
    copy, update = yaml.safe_load(tasks_text(found.remedy))
    assert found.topic == Topic.NOT_RESTARTED
    assert copy["ansible.builtin.copy"]["dest"] == "/etc/supervisor/conf.d/zz-web-autorestart.conf"
    assert copy["ansible.builtin.copy"]["content"] == "[program:web]\nautorestart=true\n"
    assert update["ansible.builtin.command"]["argv"][-2:] == ["update", "web"]


@pytest.mark.parametrize(
    ("autorestart", "ended"), [("true", KILLED), ("unexpected", KILLED), ("false", KILLED | {"asked": True})]
)
def test_autorestart_is_not_blamed_if_it_covers_the_end(autorestart, ended):
    assert after_crash(nginx=facts(autorestart=autorestart), exits=[ended]).remedy is None


def test_without_a_pattern_for_further_files_there_is_a_cause_but_no_fix():
    found = after_crash(nginx=facts(autorestart="false", includes=["/etc/supervisor/web.conf"]))
    assert (found.topic, found.remedy) == (Topic.NOT_RESTARTED, None)


def test_a_missing_folder_comes_before_the_retries_that_it_uses_up():
    line = "/bin/sh: 1: cannot create /run/shop/pid: Directory nonexistent"
    found = after_boot(nginx=facts(state="FATAL"), log=[line])
    assert (found.topic, found.where) == (Topic.RUN_FOLDER, ["web.yml:3 created /var/run/shop"])
    assert line in found.log
    assert "d /run/shop 0755 shop - -" in tasks_text(found.remedy)
    found = after_boot(nginx=facts(state="FATAL"), log=["no queue"])
    assert (found.topic, found.remedy.program.setting) == (Topic.START_RETRIES, "startretries=100")
    assert "no queue" in found.log


def test_a_program_without_autostart_is_not_enabled():
    found = after_boot(nginx=facts(state="STOPPED") | {"UnitFileState": "disabled"})
    assert (found.topic, found.remedy.program.setting) == (Topic.NOT_ENABLED, "autostart=true")


@pytest.mark.parametrize(
    "keys",
    [
        {"client": "/bin/sh"},
        {"setting": "command=x"},
        {"section": "program:{{ x }}"},
        {"file": "/etc/passwd"},
    ],
)
def test_a_stored_change_cannot_carry_a_command(keys):
    with pytest.raises(ValidationError):
        ProgramChange(**PROGRAM | keys)
