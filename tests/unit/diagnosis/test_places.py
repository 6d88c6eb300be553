# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A diagnosis names the likeliest tasks first."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis import places
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import (
    UnitFacts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.tests.support.scenes import (
    CRASH,
    ORIGINS,
    scene,
)
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING

pytestmark = pytest.mark.usefixtures("project")


def test_where_names_the_likeliest_of_at_most_three_tasks_first():
    files = ["redis.crt", "users.acl", "redis.conf", "sentinel.conf"]
    origins = [Origin(host="lb1", verb="wrote", name=f"/etc/redis/{name}", place="a:1") for name in files]
    failed = scene(CRASH, "outage", origins=[*origins, *reversed(ORIGINS)])
    failed.facts["lb1"].mentions[FLOATING].append("/etc/haproxy/a.cfg")
    of_server = places.of_configuration(failed, "lb1", "redis-server.service")
    assert [line.rpartition("/")[2] for line in of_server] == ["redis.conf", "users.acl", "sentinel.conf"]
    assert places.of_configuration(failed, "lb1", "redis-sentinel.service")[0].endswith("sentinel.conf")
    assert "keepalived" in places.of_address(failed, "lb1", FLOATING)[0]
    assert "haproxy" in places.of_word(failed, "lb1", [FLOATING], ["haproxy.service"])[0]


def test_where_leaves_out_a_file_that_is_named_after_another_unit_of_the_host():
    files = ["/etc/docker/registry/config.yml", "/etc/docker/daemon.json"]
    origins = [Origin(host="lb1", verb="wrote", name=name, place="a:1") for name in files]
    failed = scene(CRASH, "outage", origins=origins)
    failed.plan.logs.units_by_node["lb1"] += ["docker.service", "docker-registry.service"]
    assert places.of_configuration(failed, "lb1", "docker.service") == [f"a:1 wrote {files[1]}"]
    assert places.of_configuration(failed, "lb1", "docker-registry.service")[0].endswith(files[0])


def test_where_names_the_own_file_of_a_failing_unit_before_its_configuration():
    files = ["/etc/lists/web.py", "/etc/systemd/system/lists-core.service"]
    origins = [Origin(host="lb1", verb="wrote", name=name, place="a:1") for name in files]
    failed = scene(CRASH, "outage", origins=origins)
    failed.facts["lb1"].units["lists-core.service"] = UnitFacts(FragmentPath=files[1])
    assert places.of_failure(failed, "lb1", "lists-core.service") == [
        f"a:1 wrote {name}" for name in files[::-1]
    ]
