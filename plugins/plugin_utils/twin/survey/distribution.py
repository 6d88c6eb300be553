# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the image of a twin's hosts from the distributions that a repository names. Pure."""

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
    fact: str
    """Its name in Ansible's facts."""
    os_family: str = "RedHat"


FAMILIES = {
    "Ubuntu": Family("ubuntu", "ubuntu:{}", 21, "Ubuntu", "Debian"),
    "Debian": Family("debian", "debian:{}", 11, "Debian", "Debian"),
    "Rocky Linux": Family("rocky(?:linux)?", "rockylinux:{}", 9, "Rocky"),
    "AlmaLinux": Family("alma(?:linux)?", "almalinux:{}", 9, "AlmaLinux"),
    "CentOS": Family("centos(?:[-/:]?stream)?", "centos:{}", 9, "CentOS"),
    "Red Hat Enterprise Linux": Family("rhel|ubi", "redhat/ubi{}", 9, "RedHat"),
    "Oracle Linux": Family("oracle(?:linux)?", "oraclelinux:{}", 9, "OracleLinux"),
    "Amazon Linux": Family("amazonlinux", "amazonlinux:{}", 2023, "Amazon"),
    "Fedora": Family("fedora", "fedora:{}", 33, "Fedora"),
}
OS_FAMILIES = {
    "Debian": "Debian or Ubuntu",
    "RedHat": "Red Hat's family",
    "Suse": "SUSE",
    "Archlinux": "Arch Linux",
}
"""The words for each of Ansible's families of systems."""
UBUNTU_PYTHONS = {"20.04": "3.8", "22.04": "3.10", "24.04": "3.12"}
UBUNTU_ARCHIVES = "archive.ubuntu.com and security.ubuntu.com"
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
    def release(self) -> Release:
        """What is known of its hosts."""
        if built := [release for release in RELEASES if str(release) == str(self)]:
            return built[0]
        family = FAMILIES[self.family]
        codenames = {version: codename for codename, version in CODENAMES.get(self.family, {}).items()}
        python = UBUNTU_PYTHONS.get(self.version, "")
        return Release(codenames.get(self.version, ""), self.version, python, family.fact, family.os_family)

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
    """The name of a box, an image or a distribution at its `place`, such as `Vagrantfile:3`."""

    name: str
    place: str

    @property
    def distribution(self) -> Distribution | None:
        """What the name says about the distribution, if anything."""
        return None if self.name in OS_FAMILIES.values() else parse_distribution(self.name)

    @property
    def os_family(self) -> str:
        """Ansible's family of the system; empty if the name does not show it."""
        if self.distribution:
            return FAMILIES[self.distribution.family].os_family
        return next((family for family, words in OS_FAMILIES.items() if words == self.name), "")

    @property
    def title(self) -> str:
        """The distribution for a message, or else the name."""
        return str(self.distribution or self.name)


class Distributions:
    """The distributions that a site may run. Only a single one leads to an image.

    A `suspected` one is only mentioned by tasks, which may serve other sites too. It decides nothing.
    """

    def __init__(self, mentions: Sequence[Mention] = (), suspected: Mention | None = None):
        self._mentions: dict[str, Mention] = {}
        for mention in mentions:
            self._mentions.setdefault(mention.title, mention)
        if list(self._mentions) == ["Debian"]:  # without a version, it changes nothing
            self._mentions = {}
        self._only = mentions[0].distribution if len(self._mentions) == 1 else None
        self._suspected = suspected

    @property
    def release(self) -> Release:
        """The system for which the playbooks are read: the site's, or else the one that a twin has anyway."""
        if self._only:
            return self._only.release
        families = {mention.os_family for mention in self._mentions.values()}
        names = {self._fact_of(mention) for mention in self._mentions.values()}
        if len(families) != 1 or "" in families or "Debian" in names:
            return DEFAULT_RELEASE
        return Release("", "", "", names.pop() if len(names) == 1 else "", families.pop())

    @staticmethod
    def _fact_of(mention: Mention) -> str:
        return FAMILIES[mention.distribution.family].fact if mention.distribution else ""

    def summary(self) -> str:
        """Return what the hosts of the proposed twin run, and why."""
        if self._is_built:
            return f"{self.release}, as in {self._first_place}"
        if self.release != DEFAULT_RELEASE:
            return f"{DEFAULT_RELEASE}, until you set an image"
        return f"{DEFAULT_RELEASE} is assumed, as the repository does not settle the distribution"

    def image_line(self) -> str:
        """Return the line for `cluster.yml`. It is a comment unless the testbed builds the system itself."""
        if self._is_built:
            return (
                f"image: {{release: {self.release.codename}}} # {self._first_place} names this distribution"
            )
        if self._only is None:
            return f"# {self.summary()}. To run another: {MANUAL}"
        is_relative = parse_distribution(self._only.image) != self._only
        named = f"{self._only}, which is close to this" if is_relative else "this distribution"
        if not self._only.version:
            named = f"{self._only}; FILL IN its version"
        return f'# image: {{from: "{self._only.image}"}} # {self._first_place} names {named}'

    def warnings(self) -> Iterator[str]:
        """Yield a sentence if the twin's hosts may not run what the site does."""
        if self._mentions and not self._is_built:
            named = [f"{title} ({mention.place})" for title, mention in self._mentions.items()]
            if len(named) > MAX_SHOWN:
                named[MAX_SHOWN - 1 :] = [f"{len(named) - MAX_SHOWN + 1} more"]
            start = f"The repository points to {listed(named)}, but the twin's hosts run {DEFAULT_RELEASE}."
            end = "" if self.release == DEFAULT_RELEASE else " The other warnings assume that you do."
            yield f"{start} {self._advice()}{end}"
        elif self._suspected and not self._mentions:
            yield (
                f"The twin's hosts run {DEFAULT_RELEASE}, but tasks mention {self._suspected.title} "
                f"({self._suspected.place}). If your servers run that, set image.from: {MANUAL}."
            )

    @property
    def _is_built(self) -> bool:
        return self._only is not None and self._only.release in RELEASES

    @property
    def _first_place(self) -> str:
        return next(iter(self._mentions.values())).place

    def _advice(self) -> str:
        if self._only:
            return _advice(self._only)
        if len(self._mentions) > 1:
            return (
                "No image was chosen, as these differ. "
                f"Set image.from for all hosts, for a node, or under group_image: {MANUAL}."
            )
        if self.release == DEFAULT_RELEASE:
            return f"If yours run something else, set image.from: {MANUAL}."
        return f"Make an image with systemd and sshd as {MANUAL} shows, and set image.from."


def _advice(distribution: Distribution) -> str:
    if FAMILIES[distribution.family].os_family != "Debian":
        return (
            f"A plain {distribution.image} does not work, as it lacks systemd, sshd and more. Download and "
            f"complete it as {MANUAL} shows. Then put the result into the commented `image` of cluster.yml."
        )
    advice = "To download that image, remove the # before `image` in cluster.yml"
    if distribution.family == "Ubuntu":
        advice += f", and add {UBUNTU_ARCHIVES} to twin.downloads"
    if distribution.has_old_python:
        return f"Hosts need Python 3.9, and {distribution} has an older one: see {MANUAL}. {advice}."
    return f"{advice}."
