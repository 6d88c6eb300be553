# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The software of a node: its Debian release, and what is added to the packages of its systems."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field

from ...module_utils.mistake import Mistake
from ...module_utils.values import text
from ..inputs.hand_written import HandWritten

Source = Annotated[str, BeforeValidator(text(r"deb [^\n]+", "a line of sources.list, starting with deb"))]
Package = Annotated[str, BeforeValidator(text(r"[a-z0-9][\w.+:~*=/-]+", "NAME, NAME=VERSION or NAME/SUITE"))]
Target = Annotated[str, BeforeValidator(text(r"(/[^/\n]+)+", "the absolute path of a file on the node"))]


class Image(HandWritten):
    """`image` of a cluster or of a node; keys of a node replace those of the cluster."""

    release: Literal["bookworm", "trixie"] = "bookworm"
    """The Debian release: `bookworm` is 12, and `trixie` is 13."""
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
        self.debs[:] = [str((folder / path).resolve()) for path in self.debs]
        self.files.update({to: str((folder / path).resolve()) for to, path in self.files.items()})

    @property
    def given(self) -> dict[str, Any]:
        """The keys that the user has set."""
        return self.model_dump(exclude_unset=True)
