# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hypervisor's package sources must work inside an image."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab import apt_entries, apt_sources
from hypothesis import given
from hypothesis import strategies as st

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
    start = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] mirror+file:///etc/apt/mirrors"
    assert Path(written).read_text().splitlines() == [
        f"{start}/debian.list bookworm main",
        f"{start}/debian.list bookworm-updates main",
    ]


def sources_for_bookworm(host: Path, files: dict[str, str]) -> list[str]:
    (host / "etc/apt/sources.list.d/debian.sources").unlink()
    for name, text in files.items():
        (host / name).parent.mkdir(parents=True, exist_ok=True)
        (host / name).write_text(text)
    return apt_sources.for_suite("bookworm", host)["sources.list"].splitlines()


@pytest.mark.parametrize(
    "vendor",
    [
        "deb https://vendor.example.org/debian/ jessie main",
        "deb https://vendor.example.org/debian trixie main",
        "deb [arch=amd64] https://vendor.example.org/debian stable main",
        "deb https://vendor.example.org/debian trixie-backports stable",
        "deb cdrom:[Debian GNU/Linux 13]/ trixie main",
    ],
)
def test_a_vendors_archive_stays_out_of_the_image_wherever_it_is_listed(host: Path, vendor: str) -> None:
    files = {
        "etc/apt/sources.list": f"deb http://mirror.example.org/debian trixie main\n{vendor}\n",
        "etc/apt/sources.list.d/a.list": vendor,
    }
    assert sources_for_bookworm(host, files) == ["deb http://mirror.example.org/debian bookworm main"]


def test_a_line_without_main_does_not_choose_the_mirror(host: Path) -> None:
    lines = [
        "deb http://other.example.org/debian trixie contrib",
        "deb http://mirror.example.org/debian/ trixie non-free-firmware",
        "deb http://mirror.example.org/debian trixie main",
    ]
    expected = [line.replace("trixie", "bookworm") for line in lines[1:]]
    assert sources_for_bookworm(host, {"etc/apt/sources.list": "\n".join(lines)}) == expected


def test_apts_own_lists_tell_debians_archive_from_one_that_only_looks_like_it(host: Path) -> None:
    files = {
        "etc/apt/sources.list": "deb https://vendor.example.org/debian trixie main",
        "etc/apt/sources.list.d/ours.list": "deb http://me:word@mirror.example.org/os_1/ trixie main",
        "var/lib/apt/lists/vendor.example.org_debian_dists_trixie_InRelease": "Origin: Vendor\n",
        "var/lib/apt/lists/mirror.example.org_os%5f1_dists_trixie_InRelease": "Origin: Debian\n",
    }
    assert sources_for_bookworm(host, files) == ["deb http://me:word@mirror.example.org/os_1/ bookworm main"]


@given(st.sampled_from(["trixie", *apt_entries.ALIASES]), st.sampled_from(["\n", "\r\n"]), st.booleans())
def test_the_images_release_replaces_any_name_of_the_hosts_in_both_formats(suite, end, is_stanza) -> None:
    uri = "http://mirror.example.org/debian"
    lines = [
        f"deb {uri} {suite} main # ours",
        f"deb-src {uri} {suite} main",
        f"deb {uri} {suite}-security main",
    ]
    if is_stanza:
        lines = ["Types: deb deb-src", f"uris: {uri}", "# note", f"Suites: {suite}", f" {suite}-security"]
        lines += ["Components: main", "", "Enabled: no", "Types: deb", f"URIs: {uri}", "Components: main"]
        lines += [f"Suites: {suite}-updates"]
    files = {"a.sources" if is_stanza else "a.list": end.join(lines)}
    assert apt_entries.of_debian(files, "trixie", "bookworm", lambda _uri, _suite: None) == {
        "sources.list": f"deb {uri} bookworm main\ndeb {uri} bookworm-security main\n"
    }


@given(st.sampled_from(["a.list", "a.sources"]), st.text("deb []=:#\n URIsTypSuit"))
def test_any_text_gives_entries_or_none(name: str, text: str) -> None:
    assert all(entry.uri and entry.suite for entry in apt_entries.entries_in(name, text))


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
