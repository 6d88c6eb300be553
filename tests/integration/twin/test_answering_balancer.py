# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A balancer that answers 503 until the load ends is running, so its floating address need not move."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import LOAD_FAILS
from ansible_collections.foundation.testbed.tests.support.hanging_site import write_site
from judging import last_campaign
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]


def test_an_outage_that_lasts_until_the_load_ends_leads_to_the_application(tmp_path):
    site = write_site(tmp_path)
    with cluster(site, "site"):
        call(site, "grid", "--only", "haproxy,crashed", "--labs", "1", status=10, timeout_s=1500)
    (finding,) = last_campaign(site).findings
    assert (finding.kind, finding.diagnosis.cause, finding.diagnosis.topic) == (LOAD_FAILS, "", None)
    assert "shop.service" in finding.diagnosis.where[0]
