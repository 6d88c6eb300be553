# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A resumed session repeats only the files with a test that has not passed."""

from __future__ import annotations

import subprocess
import sys

from ansible_collections.foundation.testbed.tests.support import resuming

CONFTEST = f"""
from {resuming.__name__} import Resuming

def pytest_configure(config):
    config.pluginmanager.register(Resuming(config.rootpath / "passed", is_worker=False))
"""
TWO_TESTS = """
def test_first(): pass
def test_second(): pass
"""


def test_a_file_is_repeated_whole_until_even_its_teardown_passes(tmp_path):
    def session():
        options = ["-q", "-c/dev/null", f"--rootdir={tmp_path}", f"--confcutdir={tmp_path}"]
        command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", *options, tmp_path]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout.splitlines()[-1].partition(" in ")[0]

    (tmp_path / "conftest.py").write_text(CONFTEST)
    (tmp_path / "test_good.py").write_text("def test_it(): pass")
    (tmp_path / "test_bad.py").write_text(TWO_TESTS + "def teardown_module(): assert False")
    assert session() == (1, "3 passed, 1 error")
    (tmp_path / "test_bad.py").write_text(TWO_TESTS)
    assert session() == (0, "2 passed, 1 deselected")
    assert session() == (0, "3 deselected")
    (tmp_path / "test_skips.py").write_text(f"import pytest\ndef test_it(): pytest.skip(){TWO_TESTS}")
    assert session() == (0, "2 passed, 1 skipped, 3 deselected")
    assert session() == (0, "1 skipped, 5 deselected")
