# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A container feels every fault that the testbed reports as proved."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_kinds
from ansible_collections.foundation.testbed.plugins.module_utils.oci.installed import PID, ROOT
from own_project import call, cluster
from witnessing import FAULTS, READ_ONLY, assert_felt, felt, run_fault, write_project

pytestmark = [pytest.mark.lab, pytest.mark.slow]
LAB, N1 = "iwitness", "10.84.42.11"


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp(LAB)
    image = write_project(folder, testbed_id=LAB, subnet="10.84.42.0/24", resource_limits={"disk": "512M"})
    (folder / "image").write_text(image)
    with cluster(folder, LAB):
        yield folder


def test_the_witness_knows_every_fault_type():
    needs_a_twin = {"interface"}
    assert {fault["type"] for fault, _feeling in FAULTS.values()} == set(fault_kinds()) - needs_a_twin


@pytest.mark.parametrize("name", [name for name in FAULTS if name != "clock"])  # machines/ has that one
def test_the_container_feels_the_fault(project, name):
    assert_felt(project, N1, name)


@pytest.mark.parametrize("name", ["read-only", "no names"])
def test_a_container_that_restarts_during_a_fault_feels_its_end_and_the_next_fault(project, name):
    assert_felt(project, N1, name, more=[{**FAULTS["kill"][0], "nodes": ["n1"], "at": "2s", "for": "1s"}])
    assert_felt(project, N1, name)


def test_device_files_of_the_image_do_not_work(project):
    call(project, "ssh", "n1", f"findmnt --task $(cat {PID}) --noheadings --output OPTIONS / | grep nodev")


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        ({"type": "process", "action": "terminate"}, "init: true"),
        ({**READ_ONLY, "path": "/tmp/cache"}, "unlike /tmp"),
        ({**READ_ONLY, "path": "/var/run"}, "is a link to /run"),
    ],
)
def test_a_fault_that_cannot_reach_the_container_is_refused(project, fault, reason):
    assert reason in run_fault(project, fault, status=12)


def test_an_option_reaches_the_container_and_the_report_names_the_image(project):
    run_fault(project, FAULTS["kill"][0], options={"greeting": "hi"})
    log = (project / "runs/latest/logs/n1/container.service.log").read_text()
    assert "witness 1 of user 65534 says hi $HOME %h" in log
    assert f"sha256:{(project / 'image').read_text()}" in (project / "runs/latest/report.html").read_text()


def test_a_second_up_keeps_the_container_and_a_reset_empties_it(project):
    felt(N1)
    call(project, "ssh", "n1", f"cd {ROOT} && touch layer usr/share/data/volume")
    call(project, "up")
    assert "restart" not in felt(N1)
    call(project, "reset")
    call(project, "ssh", "n1", f"cd {ROOT} && test -e hook -a ! -e layer -a ! -e usr/share/data/volume")


def test_a_hook_does_not_run_again_after_a_kill(project):
    before = call(project, "ssh", "n1", f"stat -c%y {ROOT}/hook")
    run_fault(project, FAULTS["kill"][0])
    assert call(project, "ssh", "n1", f"stat -c%y {ROOT}/hook") == before


def test_a_hook_that_fails_is_named_and_leaves_the_container_running(project):
    file = project / "roles/witness/system.yml"
    file.write_text((text := file.read_text()).replace("touch /hook", "touch /no/hook"))
    try:
        assert "post_start[0]" in call(project, "up", status=2)
        call(project, "ssh", "n1", "systemctl is-active container")
    finally:
        file.write_text(text)
        call(project, "up")
