# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the monitors of a running twin, through the agents of their hosts."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Annotated, Any

from pydantic import BaseModel, Field, TypeAdapter, ValidationError

from ....module_utils.agent.site_monitors import ALERTMANAGER, MAX_HOSTS
from ...engine.answers import problem_of
from ...engine.hosts import Host
from ...engine.looking import monitors_on
from ...records.site_map import Monitor
from .alertmanager import destinations_of, secret_files
from .settings_files import read_settings

ANSWER_S = 60.0


class Unreadable(ValueError):
    """A monitor or its host gives no answer that the testbed understands."""


class Files(BaseModel):
    """The path of a server's configuration, and the texts of that and of other files."""

    main: str
    texts: dict[str, str]


class _Notified(BaseModel):
    hosts: Annotated[list[str], Field(max_length=MAX_HOSTS)]


class _Data[Content](BaseModel):
    data: Content


@dataclass(frozen=True)
class Server:
    """A running Prometheus or Alertmanager. Each method raises Unreadable."""

    monitor: Monitor
    host: Host

    @property
    def name(self) -> str:
        """Its name in a sentence."""
        return f"{self.monitor.program.capitalize()} on {self.monitor.host}"

    def task(self, name: str, **arguments: Any) -> Mapping[str, Any]:
        """Let the agent do something with the server."""
        answer = self.host.ask_in_turn(name, {"pid": self.monitor.pid, **arguments}, ANSWER_S)
        if problem := problem_of(answer):
            raise Unreadable(f"{self.name} cannot be asked: {problem}")
        return answer

    def text(self, path: str, method: str = "GET") -> str:
        """Return an answer of its API."""
        return str(self.task("ask_monitor", path=path, method=method).get("body"))

    def get[Content](self, path: str, model: type[Content]) -> Content:
        """Return an answer of its API. Prometheus wraps each in `data`."""
        try:
            if self.monitor.program == ALERTMANAGER:
                return TypeAdapter(model).validate_json(self.text(path))
            return _Data[model].model_validate_json(self.text(path)).data  # type: ignore[valid-type]
        except ValidationError:
            raise Unreadable(f"{self.name} gives an answer of an unexpected form") from None

    def files(self, paths: Sequence[str] = ()) -> Files:
        """Return its configuration, and some other files."""
        try:
            files = Files.model_validate(self.task("read_monitor_files", paths=list(paths)))
        except ValidationError:
            files = None
        if files is None or not files.texts.keys() >= {files.main, *paths}:
            raise Unreadable(f"{self.name} has files that cannot be read")
        return files


def called_hosts(hosts: Mapping[str, Host], units: Mapping[str, Sequence[str]]) -> list[str]:
    """Return the names to which a site's monitors send, as far as they can be read."""
    with ThreadPoolExecutor(len(units) or 1) as pool:
        monitors = [
            one for own in pool.map(lambda name: _monitors(hosts[name], units[name]), units) for one in own
        ]
        # Any host's mailer may pass their mail on.
        names = list(pool.map(lambda name: _notified(hosts[name], units[name]), units if monitors else ()))
    managers = (Server(one, hosts[one.host]) for one in monitors if one.program == ALERTMANAGER)
    return [name for own in (*map(_receiving_hosts, managers), *names) for name in own]


def _monitors(host: Host, units: Sequence[str]) -> list[Monitor]:
    with contextlib.suppress(ValueError):
        return monitors_on(host, units)
    return []


def _notified(host: Host, units: Sequence[str]) -> list[str]:
    with contextlib.suppress(ValidationError):
        return _Notified.model_validate(
            host.ask_in_turn("notified_hosts", {"units": list(units)}, ANSWER_S)
        ).hosts
    return []


def _receiving_hosts(server: Server) -> list[str]:
    with contextlib.suppress(ValueError):
        files = server.files()
        settings = read_settings(files.texts[files.main])
        destinations = destinations_of(settings, server.files(secret_files(settings)).texts)
        return [destination.host for own in destinations.values() for destination in own]
    return []
