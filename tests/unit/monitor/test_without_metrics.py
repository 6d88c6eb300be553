# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A cluster with `metrics: false` runs no monitoring, and refuses what would need it."""

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.own_files import compile_scenario, read_inventory

pytestmark = pytest.mark.usefixtures("project")


def test_a_criterion_that_needs_metrics_is_refused():
    keys = {"system": "etcd", "success_criteria": {"memory_usage": 0.8}}
    assert compile_scenario(**keys)
    with pytest.raises(InputError, match=r"memory_usage: needs metrics, but cluster.yml has"):
        compile_scenario({"metrics": False}, **keys)


def test_a_running_lab_notices_that_its_metrics_were_switched_off():
    with_metrics = read_inventory(applications=["etcd"])["hostvars"]["n1"]
    without = read_inventory(applications=["etcd"], metrics=False)["hostvars"]["n1"]
    assert with_metrics["testbed_monitored"]
    assert not without["testbed_monitored"]
    assert with_metrics["testbed_checksums"]["node"] != without["testbed_checksums"]["node"]
