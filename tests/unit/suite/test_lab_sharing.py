# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A shared lab is deployed once, is up only for its own files, and is removed however the session ends."""

from __future__ import annotations

import subprocess
import sys

import pytest
from ansible_collections.foundation.testbed.tests.support import lab_sharing, resuming

CONFTEST = f"""
import contextlib, pathlib, pytest
from {lab_sharing.__name__} import LabScheduling, SharedLabs
from {resuming.__name__} import Resuming

def note(event):
    with pathlib.Path(__file__).with_name("events").open("a") as events:
        print(event, file=events)

def pytest_configure(config):
    config.pluginmanager.register(Resuming(config.rootpath / "passed", hasattr(config, "workerinput")))
    config.pluginmanager.register(SharedLabs(["red", "blue"]))

@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config, log):
    return LabScheduling(config, log)

def pytest_runtest_call(item):
    note(item.path.stem.removeprefix("test_"))

@contextlib.contextmanager
def deployed(name):
    note("+" + name)
    yield name
    note("-" + name)

@pytest.fixture(scope="module")
def red(shared_labs):
    return shared_labs.use("red", lambda: deployed("red"))

@pytest.fixture
def blue(shared_labs):
    return shared_labs.use("blue", lambda: deployed("blue"))
"""
RED, BLUE, PLAIN = "def test_red(red): pass\n", "def test_blue(blue): pass\n", "def test_plain(): pass\n"
PREPARED = """
import pytest
from conftest import note

@pytest.fixture(scope="module")
def prepared(red):
    yield
    note("tidied")

def test_prepared(prepared): pass
"""
OWN_FIXTURE = "import pytest\n@pytest.fixture\ndef red(): pass\n"


def run_session(folder, *options, **files):
    """Run pytest on some files; returns its exit status, and what has happened in order."""
    (folder / "conftest.py").write_text(CONFTEST)
    (folder / "events").write_text("")
    for name, text in files.items():
        (folder / f"test_{name}.py").write_text(text)
    places = [f"--rootdir={folder}", f"--confcutdir={folder}", f"--basetemp={folder}/tmp", folder]
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-c/dev/null", *options, *places]
    status = subprocess.run(command, check=False).returncode
    return status, " ".join((folder / "events").read_text().split())


def test_the_files_of_a_lab_run_together_and_it_is_removed_after_their_fixtures(tmp_path):
    files = {"a": RED, "b": BLUE, "c": OWN_FIXTURE + RED, "d": PREPARED + PLAIN, "e": BLUE}
    assert run_session(tmp_path, **files) == (0, "+red a d d tidied -red +blue b e -blue c")


def test_ctrl_c_removes_the_lab_and_a_resumed_session_deploys_only_what_it_needs(tmp_path):
    interrupted = "def test_blue(blue): raise KeyboardInterrupt"
    first = run_session(tmp_path, a=RED, b=BLUE, c=interrupted, d=BLUE)
    assert first == (pytest.ExitCode.INTERRUPTED, "+red a -red +blue b c -blue")
    assert run_session(tmp_path, c=BLUE) == (0, "+blue c d -blue")


@pytest.mark.slow
def test_a_lab_that_a_test_has_removed_is_deployed_again(tmp_path):
    removing = "def test_blue(blue, shared_labs): shared_labs.remove()"
    assert run_session(tmp_path, a=removing, b=BLUE) == (0, "+blue a -blue +blue b -blue")


@pytest.mark.slow
def test_a_file_with_two_labs_is_refused(tmp_path):
    assert run_session(tmp_path, a=RED + BLUE) == (pytest.ExitCode.USAGE_ERROR, "")


@pytest.mark.slow
def test_several_workers_deploy_each_lab_once(tmp_path):
    files = {"a": RED, "b": RED, "c": BLUE, "d": RED, "e": BLUE, "f": PLAIN}
    status, events = run_session(tmp_path, "-pxdist.plugin", "--numprocesses=3", **files)
    assert (status, sorted(events.split())) == (0, ["+blue", "+red", "-blue", "-red", *files])
