# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.vms.kernel import in_order, link_usr, release


def test_modules_come_after_those_that_they_need():
    """The first process loads modules one by one, without resolving their dependencies."""
    dependencies = "k/net.ko: k/virtio.ko k/ring.ko\nk/virtio.ko: k/ring.ko\nk/ring.ko:\nk/9p-fs.ko: k/net.ko"
    wanted = ("9p_fs", "virtio")
    assert in_order(dependencies, wanted) == ["k/ring.ko", "k/virtio.ko", "k/net.ko", "k/9p-fs.ko"]


def test_compressed_modules_are_found_by_name() -> None:
    assert in_order("k/net.ko.xz: k/ring.ko.xz\nk/ring.ko.xz:", ["net"]) == ["k/ring.ko.xz", "k/net.ko.xz"]


@pytest.mark.parametrize(
    ("programs", "libraries"), [("bin", "lib"), ("usr/bin", "usr/lib"), ("bin", "usr/lib")]
)
def test_busybox_and_modules_are_found_in_the_packages_of_debian_12_and_13(
    tmp_path: Path, programs: str, libraries: str
) -> None:
    building = tmp_path / "building"
    (building / libraries / "modules/6.12").mkdir(parents=True)
    (building / programs).mkdir(parents=True)
    (building / programs / "busybox").touch()
    link_usr(building)
    cached = building.rename(tmp_path / "cached")
    assert (cached / "bin/busybox").is_file()
    assert release(cached) == "6.12"


def test_packages_without_busybox_are_an_error_that_names_it(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="neither /bin/busybox nor /usr/bin/busybox"):
        link_usr(tmp_path)
