# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hypervisor's package sources must work inside an image."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab import apt_sources

CLOUD = """Types: deb deb-src
URIs: mirror+file:///etc/apt/mirrors/debian.list
Suites: trixie trixie-updates
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.pgp
"""
VENDOR = "deb [signed-by=/etc/acme.gpg] mirror+file:/etc/acme/debian.list trixie main\n"


@pytest.fixture
def host(tmp_path: Path) -> Path:
    """The files of a cloud image of Debian 13, with the sources of one more vendor."""
    for name, text in {
        "etc/os-release": "VERSION_CODENAME=trixie\nID=debian\n",
        "etc/apt/sources.list.d/debian.sources": CLOUD,
        "etc/apt/sources.list.d/acme.list": VENDOR,
        "etc/apt/mirrors/debian.list": "https://mirror.example.org/debian\n",
        "etc/acme/debian.list": "https://acme.example.org/debian\n",
    }.items():
        (tmp_path / "host" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "host" / name).write_text(text)
    return tmp_path / "host"


def test_debians_sources_are_rewritten_for_the_images_release(host: Path, tmp_path: Path) -> None:
    (written,) = apt_sources.write_sources("bookworm", tmp_path, host)
    assert "Suites: bookworm bookworm-updates\n" in Path(written).read_text()
    assert "debian-archive-keyring.gpg\n" in Path(written).read_text()


def test_the_sources_of_another_distribution_are_not_used(host: Path) -> None:
    (host / "etc/os-release").write_text("VERSION_CODENAME=noble\nID=ubuntu\nID_LIKE=debian\n")
    assert apt_sources.for_suite("bookworm", host) == {}


@pytest.mark.parametrize(
    ("text", "lists"),
    [
        (CLOUD, ["etc/apt/mirrors/debian.list"]),
        ("deb [arch=amd64] mirror+file:/etc/apt/a%20b.txt trixie main # mirror+file:/c", ["etc/apt/a b.txt"]),
        ("URIs: mirror+file:/a mirror+file:///b\n\nURIs: mirror+file:/a", ["a", "b"]),
        ("# deb mirror+file:/a trixie main", []),
        ("deb mirror+http://example.org/list trixie main", []),
    ],
)
def test_lists_of_mirrors_are_found_in_both_formats_of_sources(text: str, lists: list[str]) -> None:
    assert apt_sources.mirror_lists(text) == lists


def test_an_image_gets_debians_list_of_mirrors_readable_for_apts_own_user(host: Path, tmp_path: Path) -> None:
    image = tmp_path / "image"
    umask = os.umask(0o077)
    try:
        apt_sources.copy_mirror_lists("bookworm", image, host)
    finally:
        os.umask(umask)
    (copy,) = (path for path in image.rglob("*") if path.is_file())
    assert copy == image / "etc/apt/mirrors/debian.list"
    assert copy.read_text() == "https://mirror.example.org/debian\n"
    assert [path.stat().st_mode & 0o777 for path in (copy, copy.parent)] == [0o644, 0o755]


def test_a_list_that_the_host_lacks_is_skipped(host: Path, tmp_path: Path) -> None:
    (host / "etc/apt/mirrors/debian.list").unlink()
    apt_sources.copy_mirror_lists("bookworm", tmp_path / "image", host)
    assert not (tmp_path / "image").exists()


def test_another_distribution_gets_debians_keys_and_can_name_a_mirror(host: Path) -> None:
    assert apt_sources.keyring_options(host) == []
    (host / "etc/os-release").write_text("VERSION_CODENAME=noble\nID=ubuntu\n")
    (host / apt_sources.OWN_SOURCES).write_text("deb http://example.org/debian bookworm main\n")
    assert apt_sources.keyring_options(host) == [f"--keyring={apt_sources.KEYRING}"]
    assert [*apt_sources.for_suite("trixie", host).values()] == [
        "deb http://example.org/debian trixie main\n"
    ]
