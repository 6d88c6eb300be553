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


def test_the_units_start_the_agent_of_this_release(host):
    """No unit refers to the agent of format 1, which was one file."""
    assert host.file("/usr/local/lib/foundation-testbed/agent/__main__.py").exists
    assert host.run("grep -rl agent.pyz /etc/systemd/system").stdout == ""
    assert host.service("foundation-testbed-recover.service").is_enabled
    assert host.service("foundation-testbed-exporter.service").is_running
