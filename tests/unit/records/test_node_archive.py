# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Archives from hostile nodes: only plain files with expected names are unpacked, into their own folder."""

from __future__ import annotations

import contextlib
import gzip
import io
import tarfile

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.node_archive import (
    BadArchive,
    unpack,
)
from hypothesis import given
from hypothesis import strategies as st

LEDGER = ("ledger.jsonl", tarfile.REGTYPE, b"{}\n")


def entry(name, kind=tarfile.REGTYPE, content=b"", **fields):
    """Return the bytes of one file in an archive."""
    header = tarfile.TarInfo(name)
    header.type, header.size = kind, len(content)
    for key, value in fields.items():
        setattr(header, key, value)
    padding = b"\0" * (-len(content) % 512)
    return header.tobuf(tarfile.GNU_FORMAT) + content + padding


def archive(folder, *entries):
    """Write an archive of these entries beside the folder to unpack into."""
    path = folder.parent / "records.tar.gz"
    path.write_bytes(gzip.compress(b"".join(entries) + b"\0" * 1024))
    return path


@pytest.fixture
def home(tmp_path):
    folder = tmp_path / "home"
    folder.mkdir()
    return folder


def files_in(folder):
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("*") if not path.is_dir())


def test_records_and_logs_are_unpacked(home):
    names = [
        "./history.observer1.jsonl", "load.observer1.json", "ledger.jsonl", "samples.jsonl", "probes.jsonl",
        "metrics.json", "metrics.jsonl",
        "logs/etcd.service.log", "./logs/var_log_etcd/member 1/a.log", "./logs/" + 150 * "a",
    ]  # fmt: skip
    unpack(archive(home, *(entry(name, content=b"{}\n") for name in names)), home)
    assert files_in(home) == sorted(name.removeprefix("./") for name in names)
    assert (home / "ledger.jsonl").read_text() == "{}\n"


@pytest.mark.parametrize(
    "name",
    [
        "/etc/cron.d/evil", "../evil", "logs/../../evil", "logs/..", "logs/.", "logs//etc/evil",
        "program.json", "collected", "ledger.jsonl/evil", "load.a/../../evil", "logs/a\x1b[2J",
        "logs/a\nb", "", ".",
    ],
)  # fmt: skip
def test_files_with_other_names_are_left_out(home, name):
    unpack(archive(home, entry(*LEDGER), entry(name, content=b"evil")), home)
    assert files_in(home) == ["ledger.jsonl"]
    assert files_in(home.parent) == ["home/ledger.jsonl", "records.tar.gz"]


@pytest.mark.parametrize(
    "kind",
    [tarfile.SYMTYPE, tarfile.LNKTYPE, tarfile.FIFOTYPE, tarfile.CHRTYPE, tarfile.BLKTYPE, tarfile.DIRTYPE],
)
def test_links_devices_and_pipes_are_left_out(home, kind):
    special = entry("samples.jsonl", kind, linkname="/etc/shadow", devmajor=1, devminor=5)
    unpack(archive(home, entry(*LEDGER), special), home)
    assert files_in(home) == ["ledger.jsonl"]


def test_no_file_is_written_through_a_link(home):
    link = entry("logs/a", tarfile.SYMTYPE, linkname=str(home.parent))
    unpack(archive(home, link, entry("logs/a/evil", content=b"evil")), home)
    assert files_in(home.parent) == ["home/logs/a/evil", "records.tar.gz"]


def test_no_file_keeps_its_mode_or_owner(home):
    unpack(archive(home, entry(*LEDGER, mode=0o6777, uid=12345)), home)
    result = (home / "ledger.jsonl").stat()
    assert result.st_mode & 0o7111 == 0 and result.st_uid != 12345


@pytest.mark.parametrize(
    ("entries", "reason"),
    [
        ([], "no records"),
        ([entry("program.json")], "no records"),
        ([entry(*LEDGER), entry(*LEDGER)], "exists"),
        ([entry(*LEDGER), entry("samples.jsonl", content=b"12345678")], "more than 3 files or 10 bytes"),
        ([entry(f"logs/{number}") for number in range(4)], "more than 3 files or 10 bytes"),
        ([entry("x", tarfile.GNUTYPE_LONGNAME, b"a" * 2**17)], "a name of 131072 bytes"),
        ([entry("x", tarfile.XHDTYPE, b"14 size=-1234\n")], "headers that the testbed"),
        ([entry("x", tarfile.GNUTYPE_SPARSE)], "headers that the testbed"),
    ],
)
def test_an_archive_is_refused_with_the_reason(home, entries, reason):
    with pytest.raises(BadArchive, match=reason):
        unpack(archive(home, *entries), home, most_files=3, most_bytes=10)


@pytest.mark.parametrize(
    "content",
    [b"", b"garbage", gzip.compress(b""), gzip.compress(b"garbage" * 200)],
    ids=["nothing", "garbage", "packed nothing", "packed garbage"],
)
def test_what_is_no_archive_is_refused(home, content):
    path = home.parent / "records.tar.gz"
    path.write_bytes(content)
    with pytest.raises(BadArchive):
        unpack(path, home)


@given(at=st.integers(0, 2600), garbage=st.binary(max_size=600), cut=st.integers(0, 3000))
def test_a_damaged_archive_is_refused_or_leaves_only_records(tmp_path_factory, at, garbage, cut):
    home = tmp_path_factory.mktemp("run") / "home"
    home.mkdir()
    whole = entry(*LEDGER) + entry("logs/a", content=b"b" * 600) + b"\0" * 1024
    damaged = io.BytesIO(whole)
    damaged.seek(at)
    damaged.write(garbage)
    path = home.parent / "records.tar.gz"
    path.write_bytes(gzip.compress(damaged.getvalue()[:cut]))
    with contextlib.suppress(BadArchive):
        unpack(path, home, most_bytes=10_000)
    assert {path.name for path in home.parent.iterdir()} == {"home", "records.tar.gz"}
