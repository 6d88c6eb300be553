# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A layer of packages enables no services; that is left to the roles."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.image import customise, recipes
from ansible_collections.foundation.testbed.plugins.module_utils.lab.image_layer import disable_services


def test_no_service_of_a_layer_is_enabled_by_want_or_by_alias(tmp_path):
    units = tmp_path / "etc/systemd/system"
    (units / "multi-user.target.wants").mkdir(parents=True)
    (units / "multi-user.target.wants/etcd.service").symlink_to("/lib/systemd/system/etcd.service")
    (units / "etcd2.service").symlink_to("/lib/systemd/system/etcd.service")
    (units / "masked.service").symlink_to("/dev/null")
    (units / "own.service").write_text("[Service]\n")
    disable_services(tmp_path)
    left = sorted(path.name for path in units.rglob("*") if not path.is_dir())
    assert left == ["masked.service", "own.service"]


def test_a_link_in_an_image_does_not_disable_this_machines_services(tmp_path):
    outside = tmp_path / "machine/etc/systemd/system/multi-user.target.wants"
    outside.mkdir(parents=True)
    (outside / "ssh.service").symlink_to("/lib/systemd/system/ssh.service")
    (tmp_path / "one/etc/systemd/system").mkdir(parents=True)
    (tmp_path / "one/etc/systemd/system/multi-user.target.wants").symlink_to(outside)
    (tmp_path / "two").mkdir()
    (tmp_path / "two/etc").symlink_to(tmp_path / "machine/etc")
    disable_services(tmp_path / "one")
    disable_services(tmp_path / "two")
    assert (outside / "ssh.service").is_symlink()


@pytest.mark.parametrize("link", ["etc", "etc/ssh", "etc/ssh/sshd_config.d", "etc/machine-id", "etc/systemd"])
def test_no_link_in_an_image_leads_a_write_to_this_machine(tmp_path, link):
    outside = tmp_path / "machine"
    outside.mkdir()
    (outside / "ssh_host_key").write_text("kept")
    (tmp_path / "root" / link).parent.mkdir(parents=True)
    (tmp_path / "root" / link).symlink_to(outside)
    customise(tmp_path / "root")
    assert [(path.name, path.read_text()) for path in outside.iterdir()] == [("ssh_host_key", "kept")]


def test_an_image_keeps_no_machine_id_that_its_hosts_would_share(tmp_path):
    for name in ("etc/machine-id", "var/lib/dbus/machine-id"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text("0123456789abcdef" * 2)
    customise(tmp_path)
    assert [path.read_text() for path in tmp_path.rglob("machine-id")] == [""]


def test_only_on_a_twins_server_do_the_users_packages_keep_their_services():
    image = {"packages": ["redis-server", "curl=7"]}
    assert recipes(["curl"], image, is_server=True)[1]["enabling"] == ["redis-server"]
    assert "enabling" not in recipes(["curl"], image)[1]
    assert recipes(["curl"], {}, is_server=True) == recipes(["curl"], {})
