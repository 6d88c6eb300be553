# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `testbed` command in the folder of another project."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import sys

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.python_path import python_path
from support import PLAYBOOK_TIMEOUT_S, left_on_machine, traces_on_machine


def call(folder, *arguments, status=0, timeout_s=PLAYBOOK_TIMEOUT_S, through=()):
    done = subprocess.run(
        [*through, sys.executable, "-m", command.__name__, *arguments],
        cwd=folder, env=os.environ | python_path(), text=True, check=False,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        timeout=timeout_s,
    )  # fmt: skip
    assert done.returncode in (status if isinstance(status, tuple) else (status,)), done.stdout
    return done.stdout


def labs_below(folder):
    """Return the labs of the projects in a folder, by the project's name."""
    labs = json.loads(call(folder, "status", "--all", "--json"))["labs"]
    own = [lab for lab in labs if (lab["project"] or "").startswith(f"{folder}/")]
    return {lab["project"].removeprefix(f"{folder}/"): lab for lab in own}


@contextlib.contextmanager
def cluster(folder, name, *options):
    described = (folder / "inventories" / name / "cluster.yml").read_bytes()
    testbed_id = yaml.safe_load(described)["testbed_id"]
    before = traces_on_machine(testbed_id)
    try:
        yield call(folder, "up", "-i", name, *options)
    finally:
        call(folder, "down", "-i", name)
    left = left_on_machine(before, testbed_id)
    assert not left, left
