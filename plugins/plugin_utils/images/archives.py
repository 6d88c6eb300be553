# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rewrite an image archive from outside, so that skopeo reads only files that the testbed has written."""

from __future__ import annotations

import filecmp
import posixpath
import re
import tarfile
from collections.abc import Mapping
from pathlib import Path

from ...module_utils.values import quoted
from . import layout, tar_stream
from .allowance import Allowance
from .layers import check_layer
from .tar_stream import FILE, FOLDER, HARD_LINK, LINK, Entry

MOST_ENTRIES, MOST_LINKS = 100_000, 8
MANIFEST = "manifest.json"
OF_A_LAYOUT = re.compile(rf"index\.json|oci-layout|blobs/{layout.BLOB}")


def checked_source(name: str, work: Path, limit: int) -> str:
    """Return the name under which skopeo may read a local image; raises ValueError or OSError."""
    transport, path, *tag = name.split(":", 2)
    source = Path(path) if transport == "oci" else work / "source"
    if transport == "docker-archive":
        _write_docker_archive(unpack(Path(path), work / "files", limit), source, limit)
        return ":".join([transport, str(source), *tag])
    if transport == "oci-archive":
        _write_layout(unpack(Path(path), work / "files", limit), source)
    layout.check_source(source)
    return ":".join(["oci", str(source), *tag])


def unpack(archive: Path, folder: Path, limit: int) -> dict[str, Path]:
    """Write the files of an archive under numbers, and return them by name; raises ValueError or OSError.

    A link becomes a second name for a file. No name in the archive becomes a path.
    """
    files, links = dict[str, Path](), dict[str, str]()
    folder.mkdir()
    with tar_stream.decompressed(archive) as stream:
        for number, entry in enumerate(tar_stream.entries(stream.read)):
            if number == MOST_ENTRIES:
                raise ValueError(f"the archive has more than {MOST_ENTRIES:,} entries")
            Allowance(limit).take(stream.tell() + entry.size)
            name = _checked_name(entry)
            if entry.kind in (LINK, HARD_LINK):
                _add_link(links, name, entry)
            elif entry.kind != FOLDER:
                with (path := folder / str(number)).open("xb") as file:
                    file.writelines(tar_stream.content(stream.read, entry.stored))
                if entry.kind == FILE and not filecmp.cmp(files.setdefault(name, path), path, shallow=False):
                    raise _refused(name, "twice")
    return files | {name: _linked_file(name, links, files) for name in links}


def _refused(name: str, why: str) -> ValueError:
    return ValueError(f"the archive has {quoted(name)} {why}")


def _checked_name(entry: Entry) -> str:
    if entry.kind == tar_stream.GLOBAL:
        return ""
    if entry.kind not in (FILE, FOLDER, LINK, HARD_LINK):
        raise _refused(entry.name, "as a device, a pipe or a sparse file")
    if entry.name.startswith("/") or ".." in entry.name.split("/"):
        raise _refused(entry.name, "outside its own folder")
    return posixpath.normpath(entry.name)


def _add_link(links: dict[str, str], name: str, entry: Entry) -> None:
    start = posixpath.dirname(name) if entry.kind == LINK else ""
    target = posixpath.normpath(posixpath.join(start, entry.target))
    if target.partition("/")[0] in ("", ".."):
        raise _refused(name, "as a link that leads outside")
    if links.setdefault(name, target) != target:
        raise _refused(name, "twice")


def _linked_file(name: str, links: Mapping[str, str], files: Mapping[str, Path]) -> Path:
    target = links[name]
    for _ in range(MOST_LINKS):
        target = links.get(target, target)
    if target not in files:
        raise _refused(name, "as a link to none of its files")
    if files.get(name, files[target]) != files[target]:
        raise _refused(name, "twice")
    return files[target]


def _write_layout(files: Mapping[str, Path], folder: Path) -> None:
    if layout.INDEX not in files:
        raise ValueError(f"the archive has no {layout.INDEX}; for `docker save`, write docker-archive:FILE")
    for name in filter(OF_A_LAYOUT.fullmatch, files):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).hardlink_to(files[name])


def _write_docker_archive(files: Mapping[str, Path], target: Path, limit: int) -> None:
    if MANIFEST not in files:
        raise ValueError(f"the archive has no {MANIFEST}; for an OCI layout, write oci-archive:FILE")
    allowance, written = Allowance(limit), dict[Path, str]()
    for path in filter(tar_stream.compression, set(files.values())):
        check_layer(path, allowance)  # skopeo decompresses these without a limit
    with tarfile.open(target, "w") as archive:
        # With a name from outside at its start, the archive could pass for a compressed one.
        for name, path in ({MANIFEST: files[MANIFEST]} | dict(files)).items():
            if written.setdefault(path, name) == name:
                archive.add(path, name)
                path.unlink()
            else:
                archive.addfile(_link(name, written[path]))


def _link(name: str, target: str) -> tarfile.TarInfo:
    link = tarfile.TarInfo(name)
    link.type, link.linkname = tarfile.SYMTYPE, "../" * name.count("/") + target
    return link
