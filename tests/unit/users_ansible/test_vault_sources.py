# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The sources of a vault's password work as they do in the user's own Ansible."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import termios
from pathlib import Path

import pexpect
import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    UsersAnsible,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.vault import (
    VaultSource,
    unlock,
)
from ansible_collections.foundation.testbed.tests.support.python_path import python_path

COLLECTIONS = Path(__file__).parents[3] / ".collections"
UNLOCKING = f"""
import os, pathlib
from {unlock.__module__} import UsersAnsible, VaultSource, unlock
def unlocked():
    ansible = UsersAnsible(pathlib.Path(), pathlib.Path.cwd(), dict(os.environ))
    sources = [VaultSource("a", "script"), VaultSource("b", "pass.txt")]
    return "got " + unlock(sources, ansible, input)[0].password.upper()
"""
ACTION = """
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        return {"msg": unlocked()}
"""
IN_COMMAND = [sys.executable, "-c", f"{UNLOCKING}print(unlocked())"]
IN_TASK = [str(Path(sys.executable).with_name("ansible-playbook")), "-v", "unlock.yml"]
ASKS_ON_STDIN = 'read -rsp "Passphrase: " p && echo "$p"'
ASKS_ON_TTY = 'echo -n "Passphrase: " > /dev/tty; read -r p < /dev/tty && echo "$p"'


def write_script(folder, name, text):
    (folder / name).write_text(f"#!/bin/bash\n{text}")
    (folder / name).chmod(0o755)


def unlock_in(folder, *places):
    warnings = []
    ansible = UsersAnsible(Path(), folder, {"HOME": str(folder), "STAGE": "dev"})
    sources = [VaultSource(f"id{number}", place) for number, place in enumerate(places)]
    passwords = unlock(sources, ansible, input, warnings.append)
    return {vault.label: vault.password for vault in passwords}, warnings


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "dev").write_text("key\n")
    (tmp_path / "empty").touch()
    write_script(tmp_path, "failing", "echo the store is locked >&2; exit 3")
    return tmp_path


@pytest.mark.parametrize("place", ["~/dev", "$HOME/dev", "${HOME}/$STAGE", "$STAGE"])
def test_the_path_of_a_password_may_have_the_users_variables(folder, place):
    assert unlock_in(folder, place) == ({"id0": "key"}, [])


@pytest.mark.parametrize(
    ("place", "words"),
    [("~/prod", "/prod"), ("$UNSET/prod", "$UNSET"), ("empty", "empty"), ("failing", "the store is locked")],
)
def test_a_source_without_a_password_is_a_warning_if_another_has_one_and_else_an_error(folder, place, words):
    passwords, (warning,) = unlock_in(folder, place, "dev")
    assert passwords == {"id1": "key"}
    assert words in warning and "id0" in warning
    with pytest.raises(InputError) as raised:
        unlock_in(folder, place)
    assert words in str(raised.value)


@pytest.fixture
def environment(tmp_path):
    (tmp_path / "pass.txt").write_text("other")
    (tmp_path / "action_plugins").mkdir()
    (tmp_path / "action_plugins/unlock.py").write_text(UNLOCKING + ACTION)
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [{"unlock": {}}]}
    (tmp_path / "unlock.yml").write_text(json.dumps([play]))
    own = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    return own | python_path() | {"ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS)}


def answer(command, folder, environment, keys):
    """Type keys at a command's prompt, and return its output. It must not leave the terminal raw."""
    child = pexpect.spawn(command[0], command[1:], cwd=folder, env=environment, timeout=120, encoding="utf-8")
    child.expect_exact("Passphrase: ")
    child.send(keys)
    child.expect(pexpect.EOF)
    assert termios.tcgetattr(child.child_fd)[3] & termios.ICANON
    child.close()
    return child.before


@pytest.mark.parametrize("command", [IN_COMMAND, IN_TASK], ids=["command", "task"])
@pytest.mark.parametrize("script", [ASKS_ON_STDIN, ASKS_ON_TTY], ids=["stdin", "tty"])
def test_a_script_can_ask_at_the_terminal(tmp_path, environment, command, script):
    write_script(tmp_path, "script", script)
    output = answer(command, tmp_path, environment, "sesame\r")
    assert "got SESAME" in output
    assert ("sesame" in output) == (script == ASKS_ON_TTY)  # only the other one turns the echo off


@pytest.mark.parametrize("command", [IN_COMMAND, IN_TASK], ids=["command", "task"])
def test_ctrl_c_at_a_scripts_prompt_does_not_go_on_with_the_other_passwords(tmp_path, environment, command):
    write_script(tmp_path, "script", ASKS_ON_STDIN)
    assert "got OTHER" not in answer(command, tmp_path, environment, "\x03")


@pytest.mark.parametrize("command", [IN_COMMAND, IN_TASK], ids=["command", "task"])
def test_a_script_can_read_what_is_piped_into_the_command(tmp_path, environment, command):
    write_script(tmp_path, "script", ASKS_ON_STDIN)
    done = subprocess.run(
        command, cwd=tmp_path, env=environment, input="sesame\n", capture_output=True, text=True, check=False
    )
    assert "got SESAME" in done.stdout
