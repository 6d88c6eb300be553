# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The entries in files of apt's sources, in both formats, and which of them are Debian's archive. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Optional

ALIASES = ("stable", "oldstable", "oldoldstable", "testing", "unstable", "sid")
UPDATES = ("", "-updates", "-security", "-backports", "-proposed-updates")
"""What follows the name of a release in its suites."""
COMPONENTS = {"main", "contrib", "non-free", "non-free-firmware"}
DEBIAN_ORIGINS = ("Debian", "Debian Backports")
_LINE = re.compile(r"\s*deb\s+(?:\[([^\]]*)\]\s*)?(\S+)\s+(\S+)(.*)")
_FIELD = re.compile(r"^([\w-]+):(.*(?:\n[ \t].*)*)", re.MULTILINE)
# The fields of a stanza that an image needs too, with their names in a line.
_OPTIONS = {
    "signed-by": "signed-by", "trusted": "trusted", "check-valid-until": "check-valid-until",
    "allow-insecure": "allow-insecure", "architectures": "arch",
}  # fmt: skip

OriginOf = Callable[[str, str], Optional[str]]
"""Returns who has made the archive with a URI and a suite; None if that is unknown."""


@dataclass(frozen=True)
class Entry:
    """One suite of one archive with binary packages; `options` are as in a line of sources.list."""

    uri: str
    suite: str
    components: tuple[str, ...]
    options: tuple[str, ...]

    def line(self, suite: str) -> str:
        """Return the entry for another suite, as a line of sources.list."""
        options = [f"[{' '.join(self.options)}]"] if self.options else []
        return " ".join(["deb", *options, self.uri, suite, *self.components]) + "\n"


def entries_in(name: str, text: str) -> Iterator[Entry]:
    """Yield the enabled entries of a file; its name decides the format."""
    lines = [line for line in text.splitlines() if not line.lstrip().startswith("#")]
    if name.endswith(".sources"):
        for stanza in re.split(r"\n\s*\n", "\n".join(lines)):
            yield from _entries_in_stanza(stanza)
        return
    for line in lines:
        if match := _LINE.fullmatch(line.partition("#")[0]):
            options, uri, suite, components = match.groups("")
            yield Entry(uri, suite, tuple(components.split()), tuple(options.split()))


def _entries_in_stanza(stanza: str) -> Iterator[Entry]:
    fields = {key.lower(): value.split() for key, value in _FIELD.findall(stanza)}
    if "deb" not in fields.get("types", ()) or fields.get("enabled") in (["no"], ["false"]):
        return
    options = tuple(f"{name}={','.join(fields[key])}" for key, name in _OPTIONS.items() if key in fields)
    for uri in fields.get("uris", ()):
        for suite in fields.get("suites", ()):
            yield Entry(uri, suite, tuple(fields.get("components", ())), options)


def of_debian(texts: Mapping[str, str], own: str, wanted: str, origin_of: OriginOf) -> dict[str, str]:
    """Return a sources.list for the release `wanted`, from the files of a machine with the release `own`.

    Vendors also call their archives "debian", and may keep their keys where no image has them. So each suite
    comes from one mirror with `main`: the first that is known to be Debian's, or else that looks like it.
    """
    endings = {f"{name}{ending}": ending for name in (own, *ALIASES) for ending in UPDATES}
    ranked = []
    for name, text in texts.items():
        for entry in entries_in(name, text):
            if entry.suite in endings and _may_be_debians(entry):
                origin = origin_of(entry.uri, entry.suite)
                if origin in DEBIAN_ORIGINS:
                    ranked.append((0, entry))
                elif "debian" in text.lower() and (origin is None or "trusted=yes" in entry.options):
                    ranked.append((1, entry))
    entries = [entry for _rank, entry in sorted(ranked, key=lambda pair: pair[0])]
    mirrors: dict[str, str] = {}
    for entry in entries:
        if "main" in entry.components:
            mirrors.setdefault(endings[entry.suite], entry.uri.rstrip("/"))
    lines = [
        entry.line(wanted + endings[entry.suite]).replace("keyring.pgp", "keyring.gpg")
        for entry in entries
        if mirrors.get(endings[entry.suite]) == entry.uri.rstrip("/")
    ]
    return {"sources.list": "".join(dict.fromkeys(lines))} if "" in mirrors else {}


def _may_be_debians(entry: Entry) -> bool:
    keys = [option for option in entry.options if option.startswith("signed-by=")]
    has_other_key = any("debian-archive" not in key for key in keys)
    has_usual_components = bool(COMPONENTS.intersection(entry.components))
    return has_usual_components and not has_other_key and not entry.uri.startswith("cdrom:")
