# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the hosts outside the site from which tasks download. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from pathlib import PurePath

from .hosts import Host
from .plays import Task

MODULES_WITH_URLS = {
    "get_url", "uri", "unarchive", "apt", "apt_key", "apt_repository", "deb822_repository", "git", "pip",
    "subversion", "hg", "maven_artifact",
}  # fmt: skip
COMMAND_MODULES = ("command", "shell", "raw")
FILE_MODULES = ("copy", "template", "lineinfile", "blockinfile")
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
DEBIAN_MIRROR = re.compile(r"(deb|security|ftp(\.\w+)?)\.debian\.org")
_APT_SOURCES = "/etc/apt/sources.list"
_HOST = r"([A-Za-z0-9][A-Za-z0-9.-]*)"
_NOT_HTTP_URL = re.compile(rf"\b(?:ssh|git|svn)://(?:[^\s/@]*@)?{_HOST}")
_SSH_LOGIN = re.compile(rf"""(?<![^\s"'=])[\w.-]+@{_HOST}:[\w/~]""")
_SSH_REPOSITORY = re.compile(rf"^{_HOST}:(?!//)", re.MULTILINE)


def download_hosts(hosts: Sequence[Host], own_names: Collection[str]) -> dict[str, str]:
    """Return the first task's place for each host to download from; `own_names` are those in the site."""
    places = _places(hosts, own_names, _sources)
    return {source: place for source, place in places.items() if "." in source}


def unreachable_repositories(hosts: Sequence[Host], own_names: Collection[str]) -> dict[str, str]:
    """Return the first task's place for each host that is cloned from with another protocol than HTTP."""
    return _places(hosts, own_names, _repository_hosts)


def _places(
    hosts: Sequence[Host], own_names: Collection[str], sources_of: Callable[[Host, Task], Iterator[str]]
) -> dict[str, str]:
    places: dict[str, str] = {}
    for host in hosts:
        for task in host.tasks:
            for source in sources_of(host, task):
                name = source.partition(":")[0]
                if name not in (*own_names, "localhost") and not name.startswith(("127.", "0.")):
                    places.setdefault(source, task.place)
    return places


def _repository_hosts(host: Host, task: Task) -> Iterator[str]:
    text = _download_text(host, task)
    names = [*_NOT_HTTP_URL.findall(text), *_SSH_LOGIN.findall(text)]
    if task.module == "git":
        names += _SSH_REPOSITORY.findall(host.words_in(task, "repo", "name"))
    return map(str.lower, names)


def _download_text(host: Host, task: Task) -> str:
    """Return the part of a task that may name what it downloads, or what apt will download."""
    module = task.short_module
    if module in FILE_MODULES and _APT_SOURCES in host.words_in(task, "dest", "path"):
        source = PurePath(host.words_in(task, "src")).name
        files = [text for name, text in host.texts.items() if source and PurePath(name).name == source]
        return "\n".join(
            [host.words_in(task, "content", "line", "block"), *map(host.variables.render, files)]
        )
    if module not in (*MODULES_WITH_URLS, *COMMAND_MODULES):
        return ""
    text = host.words_in(task, *(key for key in task.arguments if key not in ("body", "headers")))
    return "" if module in COMMAND_MODULES and not _DOWNLOADING_COMMAND.search(text) else text


def _sources(host: Host, task: Task) -> Iterator[str]:
    module = task.short_module
    yield from REGISTRIES.get(module, ())
    text = _download_text(host, task)
    if _PIP_COMMAND.search(text):
        yield from PYPI
    if module == "apt_key" and "keyserver" in task.arguments and "://" not in text:
        yield from re.findall(r"^[a-z][a-z0-9.-]+$", host.words_in(task, "keyserver"), re.MULTILINE)
    for name, port in _URL.findall(text):
        yield name.lower() + ("" if port in (":80", ":443") else port)
