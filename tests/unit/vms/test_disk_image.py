# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A disk image from outside cannot show a virtual machine other files of its host."""

from __future__ import annotations

import shutil
import subprocess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.vms.boot_image import OwnImage

pytestmark = pytest.mark.skipif(not shutil.which("qemu-img"), reason="needs qemu-img")


def create(path, *options):
    subprocess.run(
        ["qemu-img", "create", "-q", "-f", "qcow2", *options, path.name, "1M"], cwd=path.parent, check=True
    )
    return path


@pytest.mark.parametrize(
    ("backing", "form"), [("secret", "raw"), ("middle", "qcow2"), ("boot", "vmdk"), ("file:boot", "raw")]
)
def test_a_backing_file_that_is_no_disk_image_is_refused(tmp_path, backing, form):
    (tmp_path / "secret").write_text("hunter2")
    (tmp_path / "boot").write_bytes(bytes(510) + b"\x55\xaa")
    create(tmp_path / "middle", "-b", "secret", "-F", "raw")
    with pytest.raises(LabError, match=r"vm.image: .* is not a qcow2 or bootable raw image"):
        OwnImage.at(create(tmp_path / "top", "-u", "-b", backing, "-F", form))


def test_an_external_data_file_is_refused(tmp_path):
    with pytest.raises(LabError, match="keeps its data in another file"):
        OwnImage.at(create(tmp_path / "top", "-o", f"data_file={tmp_path}/data"))


def test_a_chain_of_disk_images_is_accepted(tmp_path):
    (tmp_path / "boot").write_bytes(bytes(510) + b"\x55\xaa")
    create(tmp_path / "middle", "-b", "boot", "-F", "raw")
    assert OwnImage.at(create(tmp_path / "top", "-b", "middle", "-F", "qcow2")).size == 2**20
