# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The tar reader finds what `tarfile` wrote, and ends with a plain error on anything else."""

from __future__ import annotations

import contextlib
import io
import tarfile

from ansible_collections.foundation.testbed.plugins.plugin_utils.images import archives, tar_stream
from ansible_collections.foundation.testbed.tests.support.oci_images import entry, tar_of
from hypothesis import given
from hypothesis import strategies as st

NAMES = st.lists(st.sampled_from(["a", "é", "b" * 120]), min_size=1, max_size=3).map("/".join)
PATHS = (
    st.lists(st.sampled_from(["a", "b", "..", ".", ""]), min_size=1, max_size=3).map("/".join).filter(bool)
)
LINKS = st.builds(entry, type=st.sampled_from([tarfile.SYMTYPE, tarfile.LNKTYPE]), linkname=PATHS)


def read_all(data):
    read = io.BytesIO(data).read
    return {each.name: b"".join(tar_stream.content(read, each.stored)) for each in tar_stream.entries(read)}


@given(
    st.dictionaries(NAMES, st.binary(max_size=600)), st.sampled_from([tarfile.GNU_FORMAT, tarfile.PAX_FORMAT])
)
def test_names_and_contents_are_read_as_they_were_written(files, form):
    assert read_all(tar_of(files, form)) == files


@given(st.integers(0, 2047), st.binary(min_size=1, max_size=8))
def test_a_damaged_file_gives_no_error_but_a_value_error(place, noise):
    data = tar_of({"b" * 120: b"content"})
    with contextlib.suppress(ValueError):
        assert len(read_all(data[:place] + noise + data[place + len(noise) :])) <= 1


def test_the_size_of_a_link_hides_no_entry():
    files = {"link": entry(type=tarfile.SYMTYPE, pax_headers={"size": "1024"}), "hidden": b"1"}
    assert list(read_all(tar_of(files))) == ["link", "hidden"]


@given(st.dictionaries(PATHS, st.just(b"1") | LINKS, max_size=4))
def test_an_archive_becomes_plain_files_in_one_folder_or_is_refused(tmp_path_factory, files):
    work = tmp_path_factory.mktemp("work")
    (work / "a.tar").write_bytes(tar_of(files))
    with contextlib.suppress(ValueError):
        assert all(
            path.read_bytes() == b"1" for path in archives.unpack(work / "a.tar", work / "to", 10**6).values()
        )
    assert sorted(path.name for path in work.iterdir()) == ["a.tar", "to"]
    assert all(path.name.isdecimal() and not path.is_symlink() for path in (work / "to").iterdir())
