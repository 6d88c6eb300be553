# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After an upgrade, everything belongs to the new release and no client data is lost."""

from __future__ import annotations

NODES = {"n1", "n2", "n3"}


def test_what_was_written_and_the_members_are_kept(host):
    """The keys written before the upgrade still exist, and the cluster has the same members."""
    keys = host.check_output("etcdctl get --prefix kept/ --keys-only").split()
    assert set(keys) == {f"kept/{name}" for name in NODES}
    before = host.file("/var/lib/members").content_string.splitlines()
    assert set(host.check_output("etcdctl member list").splitlines()) == set(before)


def test_agent_units_and_settings_are_of_this_release(host):
    """Nothing of the other release is left."""
    agent = "/usr/local/lib/foundation-testbed/agent"
    assert host.file(f"{agent}/__main__.py").exists and not host.file(f"{agent}/of_another_release").exists
    exporter = host.file("/etc/systemd/system/foundation-testbed-exporter.service")
    assert "another" not in exporter.content_string
    assert host.service("foundation-testbed-recover.service").is_enabled
    (etcd,) = host.check_output("pidof etcd").split()
    assert "ETCD_HEARTBEAT_INTERVAL=100" in host.check_output(f"tr '\\0' '\\n' < /proc/{etcd}/environ")
