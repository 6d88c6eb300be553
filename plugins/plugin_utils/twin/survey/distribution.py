# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the image of a twin's hosts from the boxes and images that a repository names. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ....module_utils.words import listed
from .releases import DEFAULT_RELEASE, RELEASES, Release

MANUAL = "docs/reference/host-images.md"
MAX_SHOWN = 6


class Family(NamedTuple):
    """A distribution in all its versions. `pattern` finds it in a name, and `image` takes a version."""

    pattern: str
    image: str
    first_with_our_python: int
    """The first major version that has Python 3.9."""
    has_apt: bool = False


FAMILIES = {
    "Ubuntu": Family("ubuntu", "ubuntu:{}", 21, has_apt=True),
    "Debian": Family("debian", "debian:{}", 11, has_apt=True),
    "Rocky Linux": Family("rocky(?:linux)?", "rockylinux:{}", 9),
    "AlmaLinux": Family("alma(?:linux)?", "almalinux:{}", 9),
    "CentOS": Family("centos(?:[-/:]?stream)?", "centos:{}", 9),
    "Red Hat Enterprise Linux": Family("rhel|ubi", "redhat/ubi{}", 9),
    "Oracle Linux": Family("oracle(?:linux)?", "oraclelinux:{}", 9),
    "Amazon Linux": Family("amazonlinux", "amazonlinux:{}", 2023),
    "Fedora": Family("fedora", "fedora:{}", 33),
}
CODENAMES = {
    "Ubuntu": {
        "trusty": "14.04", "xenial": "16.04", "bionic": "18.04", "focal": "20.04", "jammy": "22.04",
        "noble": "24.04", "resolute": "26.04",
    },
    "Debian": {
        "jessie": "8", "stretch": "9", "buster": "10", "bullseye": "11", "bookworm": "12", "trixie": "13",
    },
}  # fmt: skip
# These have no image under their family's usual name. CentOS Stream gets its nearest relative.
OTHER_IMAGES = {
    "rockylinux:10": "rockylinux/rockylinux:10",
    "centos:9": "rockylinux:9",
    "centos:10": "rockylinux/rockylinux:10",
    "redhat/ubilatest": "redhat/ubi9",
}


@dataclass(frozen=True)
class Distribution:
    """A key of `FAMILIES` with its version, which is empty if the name has none."""

    family: str
    version: str = ""

    def __str__(self) -> str:
        return f"{self.family} {self.version}".strip()

    @property
    def image(self) -> str:
        """The name of its public image."""
        usual = FAMILIES[self.family].image.format(self.version or "latest")
        return OTHER_IMAGES.get(usual, usual)

    @property
    def release(self) -> Release | None:
        """The release that the testbed builds for it without an image, if there is one."""
        return next((release for release in RELEASES if str(release) == str(self)), None)

    @property
    def has_old_python(self) -> bool:
        """Whether its Python is too old for the testbed's agent."""
        major = self.version.partition(".")[0]
        return bool(major) and int(major) < FAMILIES[self.family].first_with_our_python


def parse_distribution(name: str) -> Distribution | None:
    """Return the distribution in the name of a box or an image, such as `bento/ubuntu-24.04`."""
    name = name.lower()
    for family, versions in CODENAMES.items():
        for word in re.findall("[a-z]+", name):
            if word in versions:
                return Distribution(family, versions[word])
    for family, about in FAMILIES.items():
        version = r"(\d\d)\.?(04|10)" if family == "Ubuntu" else r"(\d{1,4})"
        if match := re.search(rf"(?<![a-z])(?:{about.pattern})[-_/:]?{version}(?!\d)", name, re.ASCII):
            return Distribution(family, ".".join(match.groups()))
    for family, about in FAMILIES.items():
        if re.search(rf"(?<![a-z])(?:{about.pattern})(?![a-z])", name):
            return Distribution(family)
    return None


@dataclass(frozen=True)
class Mention:
    """The name of a box or an image at its `place`, such as `Vagrantfile:3`."""

    name: str
    place: str

    @property
    def distribution(self) -> Distribution | None:
        """What the name says about the distribution, if anything."""
        return parse_distribution(self.name)

    @property
    def title(self) -> str:
        """The distribution for a message, or else the name."""
        return str(self.distribution or self.name)


class Distributions:
    """The distributions that a repository names. Only a single one leads to an image."""

    def __init__(self, mentions: Sequence[Mention] = ()):
        self._places: dict[str, str] = {}
        for mention in mentions:
            self._places.setdefault(mention.title, mention.place)
        self._only = mentions[0].distribution if len(self._places) == 1 else None

    @property
    def release(self) -> Release:
        """The release that the hosts of the proposed twin run."""
        return (self._only and self._only.release) or DEFAULT_RELEASE

    def image_line(self) -> str:
        """Return the line for `cluster.yml`, if any. It is a comment if the image must be downloaded."""
        if self._only is None:
            return ""
        (place,) = self._places.values()
        if release := self._only.release:
            return f"image: {{release: {release.codename}}} # {place} names this distribution"
        is_relative = parse_distribution(self._only.image) != self._only
        named = f"{self._only}, which is close to this" if is_relative else "this distribution"
        return f'# image: {{from: "{self._only.image}"}} # {place} names {named}'

    def warnings(self) -> Iterator[str]:
        """Yield a sentence if the twin's hosts will not run what the repository names."""
        if not self._places or (self._only and self._only.release):
            return
        named = [f"{title} ({place})" for title, place in self._places.items()]
        if len(named) > MAX_SHOWN:
            named[MAX_SHOWN - 1 :] = [f"{len(named) - MAX_SHOWN + 1} more"]
        start = f"The repository names {listed(named)}, but the twin's hosts run {self.release}."
        if self._only:
            yield f"{start} {_advice(self._only)}"
        elif len(named) > 1:
            yield (
                f"{start} No image was chosen, as these differ. "
                f"Set image.from for all hosts, for a node, or under group_image: {MANUAL}."
            )
        else:
            yield f"{start} If yours run something else, set image.from: {MANUAL}."


def _advice(distribution: Distribution) -> str:
    if not FAMILIES[distribution.family].has_apt:
        return (
            f"A plain {distribution.image} does not work, as it lacks systemd, sshd and more. Download and "
            f"complete it as {MANUAL} shows. Then put the result into the commented `image` of cluster.yml."
        )
    advice = "To change that, remove the # before `image` in cluster.yml; `testbed up` then downloads it."
    if distribution.has_old_python:
        return f"{advice} Hosts need Python 3.9, and {distribution} has an older one: see {MANUAL}."
    return advice
