# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid of `examples/containers` finds its three mistakes, and passes without them."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.tests.support.container_site import write_twin
from judging import last_campaign
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(5400)]
COMPOSE_FILE = "roles/shop/templates/docker-compose.yml.j2"
MISTAKES = {
    "shop-api.docker not restarted": COMPOSE_FILE,
    "shop-worker.docker gives up": COMPOSE_FILE,
    "docker not enabled": "roles/docker/tasks/main.yml",
}


def grid(folder, has_mistakes, status, *arguments):
    site = write_twin(folder / "site", "compose", "10.77.241.0/24", has_mistakes)
    with cluster(site, "compose"):
        call(site, "grid", *arguments, status=status, timeout_s=4000)
    return last_campaign(site)


def test_each_mistake_is_found_with_its_cause_and_file_and_its_fix_passes(tmp_path):
    summary = grid(tmp_path, True, 10, "--only", "crashed,cold start")
    by_cause = {part.diagnosis.cause: part for finding in summary.findings for part in finding.parts}
    for cause, file in MISTAKES.items():
        assert file in by_cause[cause].diagnosis.where[0]
        assert by_cause[cause].fix.has_passed


@pytest.mark.alone
def test_the_corrected_site_passes_its_whole_grid(tmp_path):
    assert not grid(tmp_path, False, 0).findings
