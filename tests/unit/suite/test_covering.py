# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Probes show which sources a test has used, and a change selects the tests that use it."""

import importlib.util
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.tests.support import probes

SPEC = importlib.util.spec_from_file_location("covering", Path(__file__).parents[2] / "covering.py")
covering = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(covering)
SOURCES = {
    probes.WATCHER: "",
    "plugins/called.py": '''"""Doc."""\nfrom __future__ import annotations\ndef one():\n    """Own."""\n''',
    "plugins/imported.py": "class Unused:\n    async def never(self): pass\n",
    "plugins/constants.py": "LIMIT = 1\n",
    "roles/read.yml": "",
    "roles/unread.yml": "",
}
PROGRAM = """
import os, plugins.plugin_utils
from plugins import called, constants, imported
assert (called.__doc__, called.one.__doc__) == ("Doc.", "Own.")
called.one()
open(os.path.abspath("roles/read.yml"))
os.kill(os.getpid(), 9)
"""


def test_a_killed_process_has_marked_what_it_has_called_or_read_but_not_what_it_has_only_imported(tmp_path):
    root = tmp_path / "copy"
    for name, text in SOURCES.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    probes.add_probes(root, list(SOURCES))
    done = subprocess.run([sys.executable, "-c", PROGRAM], cwd=root, env={probes.FOLDER_VARIABLE: tmp_path})
    marked = {probes.file_of(path.name) for path in tmp_path.glob(f"{probes.PREFIX}*")}
    assert done.returncode == -9
    assert marked == {probes.WATCHER, "plugins/called.py", "plugins/constants.py", "roles/read.yml"}


@pytest.mark.parametrize(
    ("changed", "touched"),
    [(set(), ["new"]), ({"judge.py"}, ["a", "b", "new"]), ({"disk.py"}, ["a", "new"]), ({"b"}, ["b", "new"])],
)
def test_a_change_touches_the_tests_that_use_it_and_those_that_were_never_measured(changed, touched):
    sources = {"a": ["judge.py", "disk.py"], "b": ["judge.py"]}
    assert covering.touched_tests(["a", "b", "new"], sources, changed) == touched
