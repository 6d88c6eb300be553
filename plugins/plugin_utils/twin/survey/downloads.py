# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the hosts outside the site from which tasks download. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence

from .hosts import Host
from .plays import Task

MODULES_WITH_URLS = {
    "get_url", "uri", "unarchive", "apt", "apt_key", "apt_repository", "deb822_repository", "git", "pip",
    "subversion", "hg", "maven_artifact",
}  # fmt: skip
COMMAND_MODULES = ("command", "shell", "raw")
PYPI = ("pypi.org", "files.pythonhosted.org")
DOCKER_HUB = ("registry-1.docker.io", "auth.docker.io", "production.cloudflare.docker.com")
REGISTRIES = {
    "pip": PYPI,
    "pipx": PYPI,
    "npm": ("registry.npmjs.org",),
    "yarn": ("registry.yarnpkg.com",),
    "gem": ("rubygems.org", "index.rubygems.org"),
    "bundler": ("rubygems.org", "index.rubygems.org"),
    "composer": ("repo.packagist.org",),
    "docker_image": DOCKER_HUB,
    "docker_container": DOCKER_HUB,
}
_URL = re.compile(
    r"\b(?:https?|hkps?)://(?:[^\s/@]*@)?([A-Za-z0-9][A-Za-z0-9.-]*)(:[1-9]\d{0,3})?(?![^\s/\"'?;|)])"
)
_DOWNLOADING_COMMAND = re.compile(r"\b(curl|wget|git|pip3?|apt-key|gpg)\b")
_PIP_COMMAND = re.compile(r"\bpip3? +install\b")
_DEBIAN_MIRROR = re.compile(r"(deb|security|ftp(\.\w+)?)\.debian\.org")


def download_hosts(hosts: Sequence[Host], own_names: Collection[str]) -> dict[str, str]:
    """Return the first task's place for each host to download from; `own_names` are those in the site."""
    places: dict[str, str] = {}
    for host in hosts:
        for task in host.tasks:
            for source in _sources(host, task):
                name = source.partition(":")[0]
                is_outside = "." in name and name not in own_names and not name.startswith(("127.", "0."))
                if is_outside and not _DEBIAN_MIRROR.fullmatch(name):
                    places.setdefault(source, task.place)
    return places


def _sources(host: Host, task: Task) -> Iterator[str]:
    module = task.short_module
    yield from REGISTRIES.get(module, ())
    if module not in (*MODULES_WITH_URLS, *COMMAND_MODULES):
        return
    text = host.words_in(task, *(key for key in task.arguments if key not in ("body", "headers")))
    if module in COMMAND_MODULES and not _DOWNLOADING_COMMAND.search(text):
        return
    if _PIP_COMMAND.search(text):
        yield from PYPI
    if module == "apt_key" and "keyserver" in task.arguments and "://" not in text:
        yield from re.findall(r"^[a-z][a-z0-9.-]+$", host.words_in(task, "keyserver"), re.MULTILINE)
    for name, port in _URL.findall(text):
        yield name.lower() + ("" if port in (":80", ":443") else port)
