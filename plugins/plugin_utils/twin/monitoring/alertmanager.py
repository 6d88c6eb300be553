# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where a site's Alertmanager sends each alert, and its configuration with shorter waits. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import NamedTuple
from urllib.parse import urlsplit

from pydantic import BaseModel, Field

from ..stand_in_server.settings import MAIL
from .settings_files import Settings, mappings, seconds, section

GROUP_S = 2
"""The short `group_wait` and `group_interval`."""
DEFAULT_WAIT_S = 30.0
DEFAULT_INTERVAL_S = 300.0
EMAIL = "email"
DEFAULT_URLS = {
    "pagerduty": "https://events.pagerduty.com",
    "opsgenie": "https://api.opsgenie.com",
    "victorops": "https://alert.victorops.com",
    "pushover": "https://api.pushover.net",
    "telegram": "https://api.telegram.org",
    "webex": "https://webexapis.com",
    "wechat": "https://qyapi.weixin.qq.com",
}
URL_KEYS = ("smarthost", "api_url", "webhook_url", "url")
_FAILURES = re.compile(
    r'^alertmanager_notification(?:_request)?s_failed_total\{integration="(\w+)"[^}]*\} (\d+)$', re.MULTILINE
)


class Destination(NamedTuple):
    """Where one integration of a receiver sends. The rest of its URL is a secret."""

    integration: str
    host: str
    """Empty if the configuration does not show it."""
    port: int

    @classmethod
    def at(cls, url: str, integration: str = "") -> Destination:
        """Return the server of a URL."""
        try:
            parts = urlsplit(url)
            return cls(
                integration, parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
            )
        except ValueError:
            return cls(integration, "", 0)

    @property
    def is_mail(self) -> bool:
        """Whether it is a mail server."""
        return self.integration == EMAIL

    @property
    def channel(self) -> str:
        """The name under which a stand-in records its messages."""
        return MAIL if self.is_mail else self.host

    @property
    def address(self) -> str:
        """Its host and its port, for a sentence."""
        return f"{self.host}:{self.port}" if self.host else self.integration


class Route(NamedTuple):
    """A route with what it inherits, and with its real waits."""

    receiver: str
    destinations: tuple[Destination, ...] = ()
    wait_s: float = DEFAULT_WAIT_S
    interval_s: float = DEFAULT_INTERVAL_S
    has_hours: bool = False
    """Whether it is muted at some times."""


class _Receiver(BaseModel):
    name: str


class _Status(BaseModel):
    inhibited_by: list[str] = Field([], alias="inhibitedBy")


class HeldAlert(BaseModel):
    """An alert in the answer to `/api/v2/alerts`."""

    fingerprint: str
    labels: dict[str, str]
    annotations: dict[str, str]
    starts_at: str = Field(alias="startsAt")
    status: _Status

    @property
    def identity(self) -> tuple[str, str]:
        """What tells it from an earlier alert with the same labels."""
        return self.fingerprint, self.starts_at


class AlertGroup(BaseModel):
    """Alerts that one message reports together, in the answer to `/api/v2/alerts/groups`."""

    receiver: _Receiver
    alerts: list[HeldAlert]


def secret_files(settings: Settings) -> list[str]:
    """Return the files from which the receivers take their URLs."""
    parts = [section(settings, "global")]
    parts += [part for receiver in mappings(settings, "receivers") for _kind, part in _integrations(receiver)]
    return [
        str(path) for part in parts for key, path in part.items() if str(key).endswith("url_file") and path
    ]


def destinations_of(settings: Settings, files: Mapping[str, str]) -> dict[str, tuple[Destination, ...]]:
    """Return where each receiver sends; `files` has the text of the `secret_files`."""
    shared = section(settings, "global")
    return {
        str(receiver.get("name")): tuple(
            _destination(kind, part, shared, files) for kind, part in _integrations(receiver)
        )
        for receiver in mappings(settings, "receivers")
    }


def _integrations(receiver: Settings) -> Iterator[tuple[str, Settings]]:
    for key in receiver:
        yield from ((str(key).removesuffix("_configs"), part) for part in mappings(receiver, key))


def _destination(kind: str, own: Settings, shared: Settings, files: Mapping[str, str]) -> Destination:
    prefix = "smtp" if kind == EMAIL else kind
    places = [*((own, key) for key in URL_KEYS), *((shared, f"{prefix}_{key}") for key in URL_KEYS)]
    if kind == "pushover":  # its `url` is a link in the message
        places = []
    given = (part.get(key) or files.get(str(part.get(f"{key}_file"))) for part, key in places)
    address = str(next(filter(None, given), DEFAULT_URLS.get(kind, ""))).strip()
    return Destination.at(f"smtp://{address}" if kind == EMAIL else address, kind)


def shorten_routes(settings: Settings, files: Mapping[str, str], suffix: str) -> dict[str, Route]:
    """Let each route send at once, through a copy of its receiver; returns the routes by the copies' names.

    So the API shows which route an alert has taken. And no message is held back as a repeat, since
    Alertmanager remembers what it has sent by the receiver's name.
    """
    destinations = destinations_of(settings, files)
    receivers = {str(receiver.get("name")): receiver for receiver in mappings(settings, "receivers")}
    routes: dict[str, Route] = {}
    unvisited = [(section(settings, "route"), Route(""))]
    for part, parent in unvisited:  # which grows
        receiver = str(part.get("receiver") or parent.receiver)
        route = Route(
            receiver,
            destinations.get(receiver, ()),
            seconds(part.get("group_wait"), parent.wait_s),
            seconds(part.get("group_interval"), parent.interval_s),
            has_hours=bool(part.get("mute_time_intervals") or part.get("active_time_intervals")),
        )
        name = f"{receiver}-{suffix}-{len(routes)}"
        routes[name] = route
        part.update(receiver=name, group_wait=f"{GROUP_S}s", group_interval=f"{GROUP_S}s")
        unvisited += [(child, route) for child in mappings(part, "routes")]
    settings["receivers"] = [
        receivers.get(route.receiver, {}) | {"name": name} for name, route in routes.items()
    ]
    return routes


def failed_deliveries(metrics: str) -> Counter[str]:
    """Return, by integration, how often Alertmanager has failed to send."""
    failures: Counter[str] = Counter()
    for integration, count in _FAILURES.findall(metrics):
        failures[integration] += int(count)
    return failures
