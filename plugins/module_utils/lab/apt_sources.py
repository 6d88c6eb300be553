# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hypervisor's Debian package sources, made usable inside an image."""

from __future__ import annotations

import re
from functools import partial
from pathlib import Path
from typing import Optional
from urllib.parse import unquote

from . import apt_entries
from .command import run

HOST = Path("/")
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
OWN_SOURCES = "etc/apt/foundation-testbed.list"
"""Debian sources that replace the host's. apt itself does not read this file."""
_MIRROR_LIST = re.compile(r"\bmirror\+(?:file|copy):/+(\S+)")


def for_suite(suite: str, host: Path = HOST) -> dict[str, str]:
    """Return the host's sources of Debian, rewritten for a suite, by file name; it may have none."""
    if (host / OWN_SOURCES).is_file():
        text = (host / OWN_SOURCES).read_text(encoding="utf-8")
        return {"sources.list": re.sub(r"(?<=\s)(bookworm|trixie)\b", suite, text)}
    if not (own := _debian_suite(host)):
        return {}
    folder = host / "etc/apt/sources.list.d"
    usual = [folder.with_suffix(""), folder / "debian.sources"]
    paths = dict.fromkeys([*usual, *sorted(folder.glob("*.list")), *sorted(folder.glob("*.sources"))])
    texts = {path.name: path.read_text("utf-8", errors="replace") for path in paths if path.is_file()}
    return apt_entries.of_debian(texts, own, suite, partial(_origin, host / "var/lib/apt/lists"))


def _origin(lists: Path, uri: str, suite: str) -> Optional[str]:
    """Return who has made an archive, by the Release file that apt has fetched; None without one."""
    place = re.sub(r"^[\w+]+:/*([^/@]*@)?", "", uri).rstrip("/")
    start = f"{place}/dists/{suite}/".replace("_", "%5f").replace("/", "_")
    for path in lists.glob("*Release"):
        if path.name.lstrip("_").startswith(start):
            origin = re.search(r"^Origin: (.*)$", path.read_text("utf-8", errors="replace"), re.M)
            return origin[1].strip() if origin else ""
    return None


def _debian_suite(host: Path) -> str:
    """Return the host's release of Debian; empty on another distribution."""
    release = (host / "etc/os-release").read_text(encoding="utf-8")
    own = re.search(r"^VERSION_CODENAME=(\w+)$", release, re.M)
    return own[1] if own and "ID=debian" in release.splitlines() else ""


def keyring_options(host: Path = HOST) -> list[str]:
    """Return what makes mmdebstrap trust Debian's keys. Elsewhere, it finds them only with gpg."""
    return [] if _debian_suite(host) else [f"--keyring={KEYRING}"]


def mirror_lists(text: str) -> list[str]:
    """Return the files of mirrors that sources name with `mirror+file:`, as paths below the root. Pure."""
    lines = (line.partition("#")[0] for line in text.splitlines())
    return sorted({unquote(path).rstrip("/") for line in lines for path in _MIRROR_LIST.findall(line)})


def write_sources(suite: str, folder: Path, host: Path = HOST) -> list[str]:
    """Write the host's sources for a suite into a folder, and return the paths of the files."""
    sources = for_suite(suite, host)
    for name, text in sources.items():
        (folder / name).write_text(text, encoding="utf-8")
    return [str(folder / name) for name in sources]


def copy_mirror_lists(suite: str, image: Path, host: Path = HOST) -> None:
    """Copy the files of mirrors that the host's sources name into an image, where apt needs them too."""
    for name in mirror_lists("\n".join(for_suite(suite, host).values())):
        if (host / name).is_file():  # a source that is disabled may have none
            # `install` ignores the umask; apt reads the file as its own user
            run(["install", "-DT", "--mode=644", str(host / name), str(image / name)])
