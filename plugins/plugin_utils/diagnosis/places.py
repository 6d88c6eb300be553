# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The tasks and templates in the user's repository that a failure leads to. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from ...module_utils.services import short_name
from ..records.host_facts import ContainerFacts, HostFacts
from ..records.origins import Origin
from .scene import Scene

MAX_PLACES = 3
NO_SETTINGS = (".pem", ".crt", ".key", ".html", ".http", ".htpasswd")
"""The endings of certificates, keys and pages, which lie among a unit's settings."""
VERB_WORDS = {
    "ordered": "called a client of ACME for",
    "filtered": "changed the firewall with",
    "defined": "defined the container",
    "ran": "ran the container",
    "composed": "ran Compose in",
}


def of_settings(scene: Scene, node: str, unit: str) -> list[str]:
    """Return the tasks that wrote a unit's file and drop-ins, or else the one that started it."""
    facts = scene.unit_facts(node, unit)
    return _lines(writers_of(scene, node, [facts.file, *facts.drop_ins])) or of_start(scene, node, unit)


def writers_of(scene: Scene, node: str, paths: Iterable[str]) -> list[Origin]:
    """Return the tasks that wrote any of some files on a node."""
    files = set(map(_usual_path, paths))
    return [origin for origin in _on(scene, node, "wrote") if _usual_path(origin.name) in files]


def of_file(scene: Scene, node: str, path: str) -> list[str]:
    """Return the last task that wrote a file, or else the file itself."""
    return _lines(writers_of(scene, node, [path])[-1:]) or [f"{path} on {scene.names(node)}"]


def of_start(scene: Scene, node: str, unit: str) -> list[str]:
    """Return the last task that enabled or disabled a unit, or else started it, or else installed it.

    For a container, these are the tasks that define it.
    """
    if container := scene.unit_facts(node, unit).container:
        return _of_container(scene, node, container)
    names = {short_name(unit), short_name(scene.unit_facts(node, unit).real_name)}
    for verbs in (("enabled", "disabled"), ("started",)):
        if own := [one for one in _on(scene, node, *verbs) if short_name(one.name) in names]:
            return _lines(own[-1:])
    packages = _on(scene, node, "installed")
    return _lines([one for one in packages if _first_word(one.name) == _first_word(unit)][:1])


def _of_container(scene: Scene, node: str, container: ContainerFacts) -> list[str]:
    """Return the tasks that wrote a container's Compose files, and those that started it."""
    lines = []
    for path in container.compose_files:
        copied = [one for one in _on(scene, node, "wrote") if one.source and _is_copied_with(path, one)]
        lines += _lines(writers_of(scene, node, [path])[-1:] or copied[-1:]) or [
            f"{path} on {scene.names(node)}"
        ]
    names = (container.name, container.compose_folder)
    starts = [one for one in _on(scene, node, "defined", "ran", "composed") if one.name.rstrip("/") in names]
    return first_few([*lines, *_lines(starts[-1:])])


def _is_copied_with(path: str, origin: Origin) -> bool:
    """Return whether a task has copied a whole folder that has a file."""
    return path.startswith(f"{origin.name.rstrip('/')}/")


def is_run_by_command(scene: Scene, node: str, container: str) -> bool:
    """Return whether a task has started a container with a command, and not with a module."""
    return any(origin.name == container for origin in _on(scene, node, "ran"))


def of_configuration(scene: Scene, node: str, unit: str) -> list[str]:
    """Return the tasks that wrote files in /etc under a unit's name, or else those of its settings."""
    if scene.unit_facts(node, unit).container:
        return of_start(scene, node, unit)
    if scene.unit_facts(node, unit).program:
        return of_settings(scene, node, unit)
    units = scene.plan.logs.units_on(node)
    own = [one for one in _on(scene, node, "wrote") if _configures(one, unit)]
    own = [one for one in own if not any(_is_rather_of(other, one, unit) for other in units)]
    own.sort(key=lambda one: _unlikeliness(one, unit))
    return _lines(own) or of_settings(scene, node, unit)


def of_failure(scene: Scene, node: str, unit: str) -> list[str]:
    """Return the task that wrote the file of a unit that fails, and then those of its configuration."""
    writers = writers_of(scene, node, [scene.unit_facts(node, unit).file])
    return first_few([*_lines(writers), *of_configuration(scene, node, unit)])


def _is_rather_of(other: str, origin: Origin, unit: str) -> bool:
    """Return whether a file's path has another unit's whole name, which is more than it has of the `unit`."""
    in_path = set(_words(origin.name))
    return in_path >= set(_words(short_name(other))) > in_path.intersection(_words(short_name(unit)))


def _unlikeliness(origin: Origin, unit: str) -> tuple[bool, int, bool]:
    """Rank a file: settings first, then those that are named most like the unit, and then templates."""
    file_words = set(_words(origin.name.rpartition("/")[2]))
    shared = file_words.intersection(_words(short_name(unit)))
    # Of two units that share a folder, the one with the further word has the file with that word.
    likeness = len(shared) + len(shared - {_first_word(unit)})
    return origin.name.endswith(NO_SETTINGS), -likeness, not origin.source


def of_address(scene: Scene, node: str, address: str) -> list[str]:
    """Return the tasks that wrote files with a floating address.

    A unit that gets requests only listens on the address. So the likeliest to move it is any other.
    """
    called = {flow.callee.unit for flow in scene.site_map.flows if flow.grows}
    others = [unit for unit in scene.plan.logs.units_on(node) if unit not in called]
    return of_word(scene, node, [address], others)


def keepers_of(scene: Scene, address: str, *nodes: str) -> list[tuple[str, str]]:
    """Return the units of some nodes whose configuration has a floating address, each with its node."""
    keepers = []
    for node, unit in scene.units_on(*nodes):
        files = scene.facts.get(node, HostFacts()).mentions.get(address, ())
        if any(one.name in files and _configures(one, unit) for one in _on(scene, node, "wrote")):
            keepers.append((node, unit))
    return keepers


def of_word(scene: Scene, node: str, words: Sequence[str], suspects: Sequence[str]) -> list[str]:
    """Return the tasks that wrote files with an address or a name.

    The configuration of the units that are `suspects` comes first, and then that of any other unit.
    """
    mentions = scene.facts.get(node, HostFacts()).mentions
    word_in = {path: word for word in reversed(words) for path in mentions.get(word, ())}
    units = scene.plan.logs.units_on(node)
    having = [one for one in _on(scene, node, "wrote") if one.name in word_in and one.name != "/etc/hosts"]
    having.sort(key=lambda one: not any(_configures(one, unit) for unit in units))
    having.sort(key=lambda one: not any(_configures(one, unit) for unit in suspects))
    return first_few(f"{origin_line(one)}, which has {word_in[one.name]}" for one in having)


def of_folder(scene: Scene, node: str, folder: str) -> list[str]:
    """Return the task that created a folder in /run."""
    own = (one for one in _on(scene, node, "created") if one.name.removeprefix("/var").rstrip("/") == folder)
    return _lines(own)


def first_few(lines: Iterable[str]) -> list[str]:
    """Return as many different lines as a finding shows."""
    return list(dict.fromkeys(lines))[:MAX_PLACES]


def _on(scene: Scene, node: str, *verbs: str) -> list[Origin]:
    return [one for one in scene.origins if one.host == node and one.verb in verbs]


def _usual_path(path: str) -> str:
    return path.removeprefix("/usr") if path.startswith("/usr/lib/") else path


def _words(name: str) -> list[str]:
    return re.split(r"[^A-Za-z0-9]", name)


def _first_word(name: str) -> str:
    return _words(name)[0]


def _configures(origin: Origin, unit: str) -> bool:
    return origin.name.startswith((f"/etc/{_first_word(unit)}", f"/etc/default/{_first_word(unit)}"))


def _lines(origins: Iterable[Origin]) -> list[str]:
    return first_few(map(origin_line, origins))


def origin_line(origin: Origin) -> str:
    """Return what a task has done, with its place and its template."""
    line = f"{origin.place} {VERB_WORDS.get(origin.verb, origin.verb)} {origin.name}"
    return f"{line} from {origin.source}" if origin.source else line
