# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ad hoc faults find the hosts of an inventory without a cluster file."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import loose_view


def test_a_host_has_the_address_that_ansibles_ssh_uses():
    hosts = {"db1": {"ansible_ssh_host": "192.0.2.1"}, "db2": {"ansible_host": "192.0.2.2"}}
    view = loose_view({"groups": {"all": list(hosts)}, "hostvars": hosts, "ansible_play_hosts": []})
    assert view.nodes == {"db1": "192.0.2.1", "db2": "192.0.2.2"}
