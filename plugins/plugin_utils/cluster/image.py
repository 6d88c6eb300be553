# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The software of a node: its Debian release or the user's image, and what is added to that."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from ...module_utils.mistake import Mistake
from ...module_utils.values import text
from ..images.origin import FILES, is_root_archive
from ..inputs.hand_written import HandWritten

Source = Annotated[str, BeforeValidator(text(r"deb [^\n]+", "a line of sources.list, starting with deb"))]
Package = Annotated[str, BeforeValidator(text(r"[a-z0-9][\w.+:~*=/-]+", "NAME, NAME=VERSION or NAME/SUITE"))]
Target = Annotated[str, BeforeValidator(text(r"(/[^/\n]+)+", "the absolute path of a file on the node"))]
HostImage = Annotated[
    str, BeforeValidator(text(r"[^\s-][^\n\0]{0,1000}", "the name of an image, or the path of a tar file"))
]
_OTHER_FILE = re.compile(
    r"[^:@]*\.(qcow2?|img|raw|vmdk|vdi|vhdx?|ova|box|iso|squashfs|sif|zip)(\.(gz|xz|zst|bz2))?", re.IGNORECASE
)
BASES = {"from", "release"}
"""The keys that choose a node's distribution; each replaces the other."""


class Image(HandWritten):
    """`image` of a cluster, a group or a node; the keys of the narrower one replace those of the wider."""

    from_: HostImage | None = Field(default=None, alias="from")
    """Only for the hosts of a twin: [your own image](host-images.md), such as `ubuntu:24.04`, or the
    path of a tar file with a root file system.
    """
    release: Literal["bookworm", "trixie"] = "bookworm"
    """The Debian release: `bookworm` is 12, and `trixie` is 13. With `from`, it is only that of the
    observers.
    """
    sources: list[Source] = Field(default=[])
    """Further sources for apt."""
    packages: list[Package] = Field(default=[])
    """Packages to install besides those of the systems, or to pin their versions."""
    debs: list[str] = Field(default=[])
    """Local `.deb` files to install."""
    files: dict[Target, str] = Field(default={})
    """Local files to copy, such as keys or binaries: `{PATH_ON_THE_NODE: LOCAL_PATH}`."""

    def locate(self, folder: Path) -> Iterator[Mistake]:
        """Resolve the paths of local files against the inventory's folder; yields the problems."""
        for key, paths in (("debs", self.debs), ("files", self.files.values())):
            missing = (path for path in paths if not (folder / path).is_file())
            yield from (
                Mistake(key, given=repr(path), allowed=f"an existing file, relative to {folder}")
                for path in missing
            )
        yield from self._locate_own_image(folder)
        self.debs[:] = [str((folder / path).resolve()) for path in self.debs]
        self.files.update({to: str((folder / path).resolve()) for to, path in self.files.items()})

    def _locate_own_image(self, folder: Path) -> Iterator[Mistake]:
        name = self.from_ or ""
        transport, _colon, rest = name.partition(":")
        if is_root_archive(name):
            path = (folder / Path(name).expanduser()).resolve()
            self.from_ = str(path)
        elif transport in FILES:
            file, colon, tag = rest.partition(":")
            path = (folder / Path(file).expanduser()).resolve()
            self.from_ = f"{transport}:{path}{colon}{tag}"
        else:
            if name and not re.fullmatch(r"\w[\w.:/@+-]*", name):
                allowed = "the name of an image, or the path of a file that ends like .tar or .tar.gz"
                yield Mistake("from", given=repr(name), allowed=allowed)
            return
        if not (path.is_file() or (transport == "oci" and path.is_dir())):
            yield Mistake("from", given=repr(name), allowed=f"an existing file, relative to {folder}")

    def warnings(self, folder: Path | None) -> Iterator[Mistake]:
        """Yield a warning if `from` seems to mean a file, but counts as a name. Call this after `locate`."""
        name = self.from_ or ""
        if is_root_archive(name) or name.partition(":")[0] in FILES:
            return
        is_local_file = folder is not None and os.path.isfile(folder / name)  # noqa: PTH113  # never raises
        if is_local_file or _OTHER_FILE.fullmatch(name):
            yield Mistake(
                "from",
                f"{name!r} is no tar file, so it is taken as the name of an image in a registry",
                advice="a file must be a root file system, with a name that ends like .tar or .tar.gz",
            )

    @property
    def given(self) -> dict[str, Any]:
        """The keys that the user has set."""
        return self.model_dump(exclude_unset=True, exclude_none=True, by_alias=True)


def merged(images: Iterable[Image]) -> dict[str, Any]:
    """Return the keys of a node, from the widest of its images to the narrowest."""
    keys: dict[str, Any] = {}
    for image in images:
        if BASES & image.given.keys():
            keys = {key: value for key, value in keys.items() if key not in BASES}
        keys |= image.given
    if "from" in keys:
        keys.pop("release", None)
    return keys
