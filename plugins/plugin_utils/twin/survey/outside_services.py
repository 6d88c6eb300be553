# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the outside services that a site's playbooks call, and propose the stand-ins for them. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ...cluster.stand_ins import MAX_NOTIFIED_HOSTS
from ...users_ansible.secret_stores import store_of
from ..outside_hosts import ACME_HOSTS, HostKind, kind_of
from .hosts import Host, controller_of
from .obstacles import few
from .plays import Play, Task
from .signs import PROGRAM_KEYS, Signs, source_of, source_of_file
from .variables import UNKNOWN, leaves

ACME = Signs(
    modules=r"acme_\w+|letsencrypt",
    roles=r"certbot|lets[-_]?encrypt|dehydrated|acme|lego|caddy",
    programs=r"certbot|dehydrated|acme\.sh|acme[-_]tiny|acmetool|uacme|lego|caddy",
    files="|".join([r"^[ \t]*<?MDomain", "certificates[Rr]esolvers", *map(re.escape, ACME_HOSTS)]),
)
MODULE_HOSTS = {
    "slack": ("hooks.slack.com", "slack.com"),  # the form of the token chooses one
    "discord": ("discord.com",),
    "telegram": ("api.telegram.org",),
    "cisco_webex": ("webexapis.com",),
    "pushover": ("api.pushover.net",),
    "twilio": ("api.twilio.com",),
    "sendgrid": ("api.sendgrid.com",),
    "pagerduty": ("api.pagerduty.com",),
    "pagerduty_alert": ("api.pagerduty.com", "events.pagerduty.com"),
    "pagerduty_change": ("events.pagerduty.com",),
    "uptimerobot": ("api.uptimerobot.com",),
    "airbrake_deployment": ("api.airbrake.io",),
    "honeybadger_deployment": ("api.honeybadger.io",),
    "newrelic_deployment": ("api.newrelic.com",),
    "rollbar_deployment": ("api.rollbar.com",),
}
"""The hosts that a module calls unless it is given a URL."""
URL_KEYS = ("url", "webhook", "hs_url", "api_host")

_HOST_NAME = r"(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.){1,8}[a-z]{2,24}"
_URL_HOST = re.compile(rf"""\bhttps?://(?:[^\s/@]*@)?({_HOST_NAME})(?::443|:80)?(?![^\s/"'?])""")
_CALLING_LINE = re.compile(r"^.{0,200}?(?:curl|wget|url|hook).*", re.MULTILINE | re.IGNORECASE)
_WEBHOOK_VARIABLE = re.compile(r"\{\{[^}]{0,100}(webhook|slack|mattermost|discord)")
_RUNS_DOWNLOAD = re.compile(r"\|[^|]{0,100}\b(?:ba)?sh\b")
_LOOKUP = re.compile(r"""\b(?:lookup|query|q)\(\s*["']([\w.]+)["']""")
_SECRET_PROGRAM = re.compile(
    r"""pipe["']\s*,\s*["'](op|bw|pass|gopass|lpass|vault|sops|gpg2?|aws (?:ssm|secretsmanager)) """
)


@dataclass(frozen=True)
class OutsideServices:
    """What uses each kind of service, in the words of a message."""

    certificate_users: Sequence[str] = ()
    notified_hosts: Mapping[str, str] = field(default_factory=dict)
    """The first user of each host."""
    unclear_notifiers: Sequence[str] = ()
    """Those whose host only Ansible can resolve."""
    secret_stores: Mapping[str, str] = field(default_factory=dict)
    """The first lookup for each store."""
    other_secret_readers: Sequence[str] = ()
    """The modules and programs that ask a store, and that have no stand-in."""

    def warnings(self) -> Iterator[str]:
        """Yield a sentence on each kind of service."""
        if self.certificate_users:
            yield (
                f"The site gets certificates by ACME ({few(self.certificate_users)}). "
                "The twin issues its own: twin.stand_ins.certificates."
            )
        if self.notified_hosts:
            yield (
                f"The site notifies {few(list(self.notified_hosts))} "
                f"({few(list(self.notified_hosts.values()))}). "
                "The twin answers instead: twin.stand_ins.notifications."
            )
        if self.unclear_notifiers:
            yield (
                f"Notifications go to a host that was not found ({few(self.unclear_notifiers)}). "
                "Add it to twin.stand_ins.notifications."
            )
        if self.secret_stores:
            stores = [f"{store} ({lookup})" for store, lookup in self.secret_stores.items()]
            yield f"Lookups ask {few(stores)} for secrets. The twin makes them up: twin.stand_ins.secrets."
        if self.other_secret_readers:
            yield (
                f"Nothing stands in for the secrets of {few(self.other_secret_readers)}. "
                "Set their variables with -e in twin.arguments, and skip such tasks."
            )


def find_outside_services(
    hosts: Sequence[Host], plays: Sequence[Play], own_names: Collection[str]
) -> OutsideServices:
    """Return what the hosts and the controller call; `own_names` are those in the site."""
    hosts = [*hosts, controller_of(hosts, plays)]
    notified: dict[str, str] = {}
    unclear = []
    for name, user in (call for host in hosts for call in _notifications(host)):
        if name == UNKNOWN:
            unclear.append(user)
        elif name not in own_names and len(notified) < MAX_NOTIFIED_HOSTS:
            notified.setdefault(name, user)
    texts = list(dict.fromkeys(text for host in hosts for text in _templates(host)))
    lookups = [name.rpartition(".")[2] for text in texts for name in _LOOKUP.findall(text)]
    tasks = [task for host in hosts for task in host.tasks]
    lookups += [
        key.removeprefix("with_") for task in tasks for key in task.keywords if key.startswith("with_")
    ]
    stores = {store: lookup for lookup in lookups if (store := store_of(lookup))}
    readers = [f"`{program}` in a pipe" for text in texts for program in _SECRET_PROGRAM.findall(text)]
    readers += [f"{task.short_module} in {task.place}" for task in tasks if _reads_secrets(task)]
    return OutsideServices(ACME.users(hosts), notified, unclear, stores, readers)


def _notifications(host: Host) -> Iterator[tuple[str, str]]:
    """Yield each host that is notified, which may be UNKNOWN, with the role or task that does it."""
    for task in host.tasks:
        yield from ((name, source_of(task)) for name in _notified_by(host, task))
    for name in (name for play in host.plays for name in play.texts):
        if "://" in host.texts[name]:
            lines = "\n".join(_CALLING_LINE.findall(host.texts[name]))
            yield from ((called, source_of_file(host, name)) for called in _well_known_hosts(lines))


def _notified_by(host: Host, task: Task) -> Sequence[str]:
    module = task.short_module
    # A request that sends nothing may check the site's own chat, or download it.
    is_sending = module == "uri" and str(task.arguments.get("method")).upper() in ("POST", "PUT")
    is_webhook = is_sending and _WEBHOOK_VARIABLE.search(str(task.arguments.get("url")).lower())
    if is_webhook or module in MODULE_HOSTS or kind_of("", module) is HostKind.NOTIFICATIONS:
        url = host.words_in(task, *URL_KEYS)
        if module == "rocketchat":
            url = f"https://{host.words_in(task, 'domain')}"
        if names := _URL_HOST.findall(url.lower()) or MODULE_HOSTS.get(module):
            return names
        is_hidden = not url or UNKNOWN in url  # any other is an address, a short name, or has a port
        return [UNKNOWN] if is_hidden else []
    if module == "uri" and "dest" not in task.arguments:
        return _well_known_hosts(host.words_in(task, "url"))
    if module in ("command", "shell", "cron"):
        return _well_known_hosts(host.words_in(task, *PROGRAM_KEYS[module]))
    return []


def _well_known_hosts(text: str) -> list[str]:
    calls = "\n".join(line for line in text.lower().splitlines() if not _RUNS_DOWNLOAD.search(line))
    return [name for name in _URL_HOST.findall(calls) if kind_of(name) is HostKind.NOTIFICATIONS]


def _templates(host: Host) -> Iterator[str]:
    """Yield all texts of a host that may hold a lookup, as they are written."""
    yield from host.texts.values()
    for value in (*host.variables.written.values(), *(dict(task.keywords) for task in host.tasks)):
        yield from (text for _path, text in leaves(value) if "(" in text)


def _reads_secrets(task: Task) -> bool:
    return task.module.endswith("sops.load_vars") or kind_of("", task.module) is HostKind.SECRETS
