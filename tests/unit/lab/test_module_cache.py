# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The cache of Ansible's modules never changes what a task runs."""

import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab import module_cache

TASK = """
import runpy, sys
sys.path.append(sys.argv[1])
import module_cache
sys.path.pop()
module_cache.CACHE = sys.argv[2]
module_cache.install()
sys.addaudithook(lambda event, given: event == "compile" and ".zip" in str(given[1]) and print("compiled"))
sys.path.insert(0, sys.argv[3])
runpy.run_module("tasks.task", run_name="__main__")
"""


def output_of(folder, name, source, cache="cache"):
    payload = folder / f"ansible_{name}_payload.zip"
    with zipfile.ZipFile(payload, "w") as archive:
        archive.writestr("tasks/__init__.py", "")
        archive.writestr("tasks/task.py", source)
    arguments = [Path(module_cache.__file__).parent, folder / cache, payload]
    return subprocess.check_output([sys.executable, "-S", "-c", TASK, *arguments], text=True).split()


def test_a_second_task_compiles_nothing_and_names_its_own_files(tmp_path):
    source = "print((lambda: 0).__code__.co_filename)"
    assert "compiled" in output_of(tmp_path, "first", source)
    assert output_of(tmp_path, "second", source) == [f"{tmp_path}/ansible_second_payload.zip/tasks/task.py"]


@pytest.mark.parametrize("cache", ["cache", "cannot/be/written"])
def test_a_changed_module_runs_its_new_code(tmp_path, cache):
    assert output_of(tmp_path, "task", "print(1)", cache)[-1] == "1"
    assert output_of(tmp_path, "task", "print(2)", cache)[-1] == "2"
