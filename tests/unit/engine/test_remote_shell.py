# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command's own output and status come through any login script."""

from __future__ import annotations

import os
import shlex
import subprocess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils import remote_shell
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_host import HostShell
from ansible_collections.foundation.testbed.plugins.module_utils.remote_shell import framed, unframed
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.settings import default_environment
from hypothesis import given
from hypothesis import strategies as st

CLOSED = (
    "kex_exchange_identification: Connection closed by remote host\nConnection closed by UNKNOWN port 65535"
)


def shell(command, **how):
    return subprocess.run(["sh", "-c", command], capture_output=True, check=False, **how)


@given(before=st.text(), own=st.text(), after=st.text())
def test_only_the_text_between_the_marks_is_kept(before, own, after):
    assert unframed(f"{before}{remote_shell.BEGIN}{own}{remote_shell.END}{after}") == own


def test_a_framed_command_keeps_its_input_its_output_and_its_status():
    login = "exec 2>&1; printf title; trap 'printf bye' EXIT; set -v"
    done = shell(f"{login}\n{framed('cat; exit 3 # a comment')}", input="a\nb", text=True)
    assert (unframed(done.stdout), done.returncode) == ("a\nb", 3)
    assert not remote_shell.never_started(done.returncode, done.stdout)


def test_a_command_on_a_terminal_has_one_and_still_passes_every_byte():
    data = bytes(range(256)) * 1000
    command = f"{remote_shell.ON_TERMINAL} sh -c ': < /dev/tty && cat && exit 3'"
    done = shell(command, input=data, start_new_session=True)
    assert (done.stdout, done.returncode) == (data, 3)


@pytest.mark.parametrize(
    ("error", "dropped"),
    [
        (CLOSED, True),
        ("kex_exchange_identification: read: Connection reset by peer", True),
        (f"channel 0: open failed: connect failed: No route to host\n{CLOSED}", False),
        (f"ada@jump: Permission denied (publickey).\n{CLOSED}", False),
        (f"Host key verification failed.\n{CLOSED}", False),
        ("Connection to n1 closed by remote host.", False),
    ],
)
def test_only_a_login_that_a_server_closed_counts_as_dropped(error, dropped):
    assert remote_shell.was_dropped(error) is dropped


def test_the_shell_of_a_power_switch_works_with_a_login_script_and_requiretty(tmp_path, monkeypatch):
    programs = {
        "ssh": r'printf "title\377"; until [ "$1" = host ]; do shift; done; shift; setsid -w sh -c "$*"',
        "sudo": '(: < /dev/tty) && shift && exec "$@"',
    }
    for name, text in programs.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    assert HostShell({"address": "host", "become": True}).run(shlex.join(["echo", "it's"]), 120) == "it's\n"


def test_forks_and_pipelining_of_the_users_ansible_cfg_hold(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ansible.cfg").write_text("[defaults]\n")
    usual = set(default_environment())
    (tmp_path / "ansible.cfg").write_text(
        "[defaults]\nforks = 2\ncallbacks_enabled =\n[connection]\npipelining = no"
    )
    assert usual - set(default_environment()) == {"ANSIBLE_FORKS", "ANSIBLE_PIPELINING"}
