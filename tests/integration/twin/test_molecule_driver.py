# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`molecule test` with the installed package, in projects outside the checkout.

A lab of the test's own stands in for the original hosts of the example site, at all of its addresses.
"""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

import kiosk
import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from stand_ins import original_hosts, packets_at
from support import ROOT, STATE_DIR, left_on_machine, traces_on_machine, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
ORIGINAL = LabPaths(STATE_DIR, "moorig")
SITE = "10.122.3."
FROM_THE_CONTROLLER = f"""
import socket
def test_the_controller_reaches_the_floating_address():
    socket.create_connection(("{SITE}10", 22), 5).close()
"""
KIOSK = {
    "driver": {"name": "molecule-testbed", "system": "kiosk", "side_effect": "long"},
    "platforms": [{"name": "web1", "groups": ["web"], "addresses": {"eth0": "10.122.5.11"}}],
    "prerun": False,
    "scenario": {"test_sequence": ["cleanup", "create", "converge", "side_effect", "destroy"]},
}


@dataclass
class Project:
    folder: Path
    environment: dict

    @contextlib.contextmanager
    def start(self, *command):
        with subprocess.Popen(
            command, cwd=self.folder, env=self.environment, text=True, start_new_session=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        ) as child:  # fmt: skip
            try:
                yield child
            except BaseException:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(child.pid, signal.SIGKILL)
                raise

    def run(self, *command, status=0):
        with self.start(*command) as child:
            output = child.communicate()[0]
        print(output)
        assert child.returncode == status
        return output


@pytest.fixture(scope="module")
def installed():
    """Yield the folder with the programs of a new environment that has the package."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        subprocess.run([sys.executable, "-m", "venv", folder], check=True)
        wanted = ["-c", ROOT / "requirements/constraints.txt", f"{ROOT}[molecule]"]
        subprocess.run([f"{folder}/bin/pip", "install", "-q", "--no-compile", *wanted], check=True)
        yield Path(folder, "bin")


@pytest.fixture
def project(installed):
    of_the_checkout = ("ANSIBLE_", "PYTHON", "MOLECULE_", "PYTEST_")
    environment = {name: value for name, value in os.environ.items() if not name.startswith(of_the_checkout)}
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        own = {
            "PATH": f"{installed}:{os.environ['PATH']}",
            "NO_COLOR": "1",
            "ANSIBLE_HOME": f"{folder}/.home",
        }
        project = Project(Path(folder), environment | own)
        yield project
        project.run("molecule", "destroy", "--all")


def lab_id(output):
    return re.search(r"nodes of (mo\w+)", output)[1]


def assert_nothing_is_left(output):
    testbed_id = lab_id(output)
    assert left_on_machine({what: [] for what in traces_on_machine()}, testbed_id) == []
    assert not (STATE_DIR / "molecule" / testbed_id).exists()


@pytest.fixture
def site(project, tmp_path):
    """Yield the example site. The original hosts must see no packet, and then those of a control."""
    shutil.copytree(ROOT / "examples/site", project.folder, dirs_exist_ok=True)
    for file in [*project.folder.rglob("*.yml"), project.folder / "inventories/staging/hosts"]:
        file.write_text(file.read_text().replace("10.103.0.", SITE))
    file = project.folder / "molecule/default/molecule.yml"
    config = yaml.safe_load(file.read_text())
    config["driver"]["subnet"] = "10.122.4.0/24"
    config["verifier"]["options"] = {"junit-xml": "verify.xml"}
    kiosk.write_files(project.folder, {file: config, "tests/test_controller.py": FROM_THE_CONTROLLER})
    with original_hosts(ORIGINAL, tmp_path, SITE, (10, 21, 22, 31)) as packets_before:
        yield project
        assert packets_at(ORIGINAL) == packets_before
        project.run("pytest", "tests/test_controller.py")
        assert packets_at(ORIGINAL) > packets_before


@pytest.mark.safety
def test_the_corrected_site_passes_two_rounds(site):
    output = site.run("molecule", "test")
    assert (output.count("verdict PASS"), output.count("7 passed")) == (2, 3)
    assert 'tests="7"' in (site.folder / "molecule/default/verify.xml").read_text()
    assert_nothing_is_left(output)


@pytest.mark.safety
def test_the_missing_track_script_fails_the_side_effect(site):
    output = site.run("molecule", "test", "--", "-e", '{"keepalived_tracks_haproxy": false}', status=10)
    assert re.search(r"longest_outage .* fail", output)
    assert_nothing_is_left(output)


@pytest.fixture
def small(project):
    files = {
        "molecule/roles/kiosk/system.yml": kiosk.system("10.122.5.11"),
        "molecule/scenarios/long.yml": kiosk.scenario("pause", "5m"),
    }
    for name in ("default", "other"):
        files[f"molecule/{name}/molecule.yml"] = KIOSK
        files[f"molecule/{name}/converge.yml"] = kiosk.SITE
        files[f"molecule/{name}/verify.yml"] = kiosk.VERIFY
        files[f"molecule/{name}/cleanup.yml"] = "- {hosts: all, gather_facts: false, tasks: [ping: {}]}"
    kiosk.write_files(project.folder, files)
    return project


def output_until(child, moment):
    output = ""
    while moment not in output and (line := child.stdout.readline()):
        output += line
    assert moment in output
    return output


@pytest.mark.parametrize("moment", ["nodes of mo", "operations/s, "], ids=["create", "side_effect"])
def test_ctrl_c_leaves_nothing(small, moment):
    with small.start("env", "PYTHONUNBUFFERED=1", "molecule", "test") as child:
        output = output_until(child, moment)
        wait_until(LabPaths(STATE_DIR, lab_id(output)).node_names, "the first node", 300)
        os.killpg(child.pid, signal.SIGINT)
        output += child.stdout.read()
    print(output)
    assert child.returncode == 130
    assert_nothing_is_left(output)


def has_ended(session):
    listed = subprocess.run(["ps", "-o", "state=", "--sid", str(session)], capture_output=True, check=False)
    return set(listed.stdout.split()) <= {b"Z"}


@pytest.mark.parametrize(
    ("step", "moment"), [("verify", "TASK [Wait in silence]"), ("side-effect", "operations/s, ")]
)
def test_a_step_ends_when_molecule_is_killed(small, step, moment):
    waiting = "- {hosts: all, gather_facts: false, tasks: [{name: Wait in silence, raw: sleep 600}]}"
    kiosk.write_files(small.folder, {"molecule/default/verify.yml": waiting})
    output = small.run("molecule", "converge")
    with small.start("env", "PYTHONUNBUFFERED=1", "molecule", step) as child:
        output_until(child, moment)
        child.kill()
        wait_until(lambda: has_ended(child.pid), "the end of the step", 60)
    small.run("molecule", "destroy")
    assert_nothing_is_left(output)


def test_a_lab_belongs_to_one_scenario_and_goes_despite_a_broken_description(small):
    output = small.run("molecule", "converge")
    assert "has no hosts" in small.run("molecule", "verify", "-s", "other", status=2)
    small.run("molecule", "destroy", "-s", "other")
    small.run("molecule", "verify")
    kiosk.write_files(small.folder, {"molecule/default/molecule.yml": KIOSK | {"platforms": []}})
    small.run("molecule", "destroy")
    assert_nothing_is_left(output)
