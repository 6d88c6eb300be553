# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Assertions reach the testbed's files, or their loss is noticed."""

from __future__ import annotations

import functools
import io
import struct
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks import lost_assertions
from ansible_collections.foundation.testbed.plugins.module_utils.oci import root, voidstar
from hypothesis import given
from hypothesis import strategies as st


def program(needed):
    """Return the least of an ELF file that is linked to a library."""
    header = voidstar.ELF_64.ljust(32, b"\0") + struct.pack("<Q14xHH6x", 64, 56, 2)
    segments = struct.pack("<I4xQQ8xQ16x", 1, 0, 4096, 999) + struct.pack("<I4xQQ8xQ16x", 2, 176, 0, 32)
    return header + segments + struct.pack("<qQqQ", 1, 0, 5, 4096 + 208) + needed.encode() + b"\0"


def move_aside(image, needed, environment):
    files = {"usr/lib/libvoidstar.so": b"library", "usr/lib64/libc.so.6": b"", "bin/server": program(needed)}
    for name, content in files.items():
        (image / name).parent.mkdir(parents=True, exist_ok=True)
        (image / name).write_bytes(content)
        (image / name).chmod(0o755)
    voidstar.move_aside(functools.partial(root.resolve, root=image), environment)
    return [str(path.relative_to(image)) for path in image.rglob("libvoidstar.so")]


def test_the_native_library_moves_to_where_only_the_loader_finds_it(tmp_path):
    assert move_aside(tmp_path, "libvoidstar.so", {}) == ["usr/lib64/libvoidstar.so"]


@pytest.mark.parametrize(
    ("needed", "environment"), [(voidstar.LIBRARY, {}), ("libc.so.6", {"LD_PRELOAD": voidstar.LIBRARY})]
)
def test_the_native_library_stays_if_something_needs_its_path(tmp_path, needed, environment):
    assert move_aside(tmp_path, needed, environment) == ["usr/lib/libvoidstar.so"]


def test_the_libraries_of_a_real_program_are_read():
    with Path(sys.executable).open("rb") as file:
        assert b"libc.so.6" in voidstar.needed_libraries(file)


@given(st.integers(0, 220), st.binary(max_size=8), st.integers(0, 240))
def test_a_damaged_program_raises_no_error(place, damage, length):
    whole = program("a.so")
    list(
        voidstar.needed_libraries(
            io.BytesIO((whole[:place] + damage + whole[place + len(damage) :])[:length])
        )
    )


@pytest.mark.parametrize(
    ("mode", "content", "expected"),
    [(0o644, "", True), (0o644, '{}\n{"anti', True), (0o644, "{}\n", False), (0o666, "", False)],
)
def test_a_file_that_the_cpp_sdk_has_left_unfinished_shows_a_buffer(tmp_path, mode, content, expected):
    (tmp_path / "sdk").write_text(content)
    (tmp_path / "sdk").chmod(mode)
    assert lost_assertions.is_buffered(tmp_path / "sdk") == expected


@pytest.mark.parametrize(
    ("user", "content", "has_opened", "expected"),
    [
        (4321, lost_assertions.CPP_MARK, False, True),
        (4321, lost_assertions.CPP_MARK, True, False),
        (4321, b"another program", False, False),
        (0, lost_assertions.CPP_MARK, False, False),
    ],
)
def test_the_cpp_sdk_is_locked_out_as_another_user(
    tmp_path, monkeypatch, user, content, has_opened, expected
):
    monkeypatch.setattr(lost_assertions.processes, "PROC", tmp_path)
    (tmp_path / "7/fd").mkdir(parents=True)
    (tmp_path / "7/status").write_text(f"Name:\tserver\nUid:\t0\t{user}\t0\t{user}\n")
    (tmp_path / "7/exe").write_bytes(bytes(lost_assertions.PIECE_BYTES - 3) + content)
    (tmp_path / "sdk").touch()
    (tmp_path / "7/fd/3").symlink_to(tmp_path / ("sdk" if has_opened else "gone"))
    assert lost_assertions.is_locked_out(7, tmp_path / "sdk") == expected
