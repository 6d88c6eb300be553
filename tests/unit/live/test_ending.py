# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command ends when its output is closed, and on Ctrl-C whatever it is waiting for."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.python_path import python_path

ROOT = Path(__file__).resolve().parents[3]
HISTORY = "{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n"
DEAF = """
import os, pathlib, signal, time
from ansible.plugins.action import ActionBase

class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)
        pathlib.Path(self._task.args["file"]).symlink_to(str(os.getpid()))
        time.sleep(600)
"""


@pytest.mark.parametrize(
    ("arguments", "made"),
    [
        (["new", "kv"], "inventories/kv/cluster.yml"),
        (["check", "h.edn", "--model=register"], "runs/index.html"),
    ],
)
@pytest.mark.slow
def test_a_command_whose_output_is_closed_finishes_its_work(tmp_path, arguments, made):
    (tmp_path / "h.edn").write_text(HISTORY)
    reader, writer = os.pipe()
    os.close(reader)
    done = subprocess.run(
        [sys.executable, "-m", command.__name__, *arguments],
        cwd=tmp_path, env=os.environ | python_path() | {"PYTHONUNBUFFERED": "1"},
        stdin=subprocess.DEVNULL, stdout=writer, stderr=subprocess.PIPE, text=True, check=False, timeout=120,
    )  # fmt: skip
    os.close(writer)
    assert "Broken" not in done.stderr and done.returncode in (0, 11), done.stderr
    assert (tmp_path / made).exists()


def test_ctrl_c_ends_a_playbook_whose_worker_ignores_it(tmp_path):
    (tmp_path / "action_plugins").mkdir()
    (tmp_path / "action_plugins/deaf.py").write_text(DEAF)
    worker = tmp_path / "worker"
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [{"deaf": {"file": str(worker)}}]}
    (tmp_path / "play.yml").write_text(json.dumps([play]))
    playbook = [Path(sys.executable).with_name("ansible-playbook"), "-ilocalhost,", tmp_path / "play.yml"]
    with subprocess.Popen(playbook, cwd=ROOT, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
        try:
            wait_until(worker.is_symlink, 120)
            process.send_signal(signal.SIGINT)
            assert b"Stopped. Repeat the command" in process.communicate(timeout=60)[1]
            assert process.returncode == 99
        finally:
            with contextlib.suppress(OSError):
                os.kill(int(worker.readlink().name), signal.SIGKILL)
