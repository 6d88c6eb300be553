# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide whether a certificate was renewed, and which step has failed. Pure.

Only the orders and the ports decide. A job's status does not: it may also upload, or send mail.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from .....module_utils.words import counted, listed
from ....diagnosis.places import first_few, origin_line
from ....records.kind import Kind, Source
from ....records.origins import Origin
from ....records.rehearsal import Item, Status
from ....twin.stand_in_report import Attempt
from .certificates import Port, SiteCertificate, port_words
from .renewers import Loop, Renewer
from .site_jobs import JobRun, places_of
from .steps import StepResult

RENEWS_ITSELF = re.compile(r"(?i)^(?!certbot).*(caddy|certmagic|traefik|mod_md|nginx|angie)")
"""The User-Agents of servers that renew by a timer of their own, which only a restart brings forward.

That of certbot names its plugins, such as `nginx`.
"""
SHOWN = 3
DAY_S = 86400
_ARCHIVED = re.compile(r"/archive/|/backup/|-\d{9,}\.")


@dataclass
class Renewal:
    """What has happened since one certificate was aged."""

    certificate: SiteCertificate
    host_names: Mapping[str, str]
    """By address, the hosts of the site."""
    start_wall_s: float
    """The start of the run, from which the times of the jobs count."""
    runs: list[JobRun] = field(default_factory=list)
    step: StepResult | None = None
    attempts: list[Attempt] = field(default_factory=list)
    stale_ports: list[Port] = field(default_factory=list)
    stale_files: dict[str, list[str]] = field(default_factory=dict)
    """By host, the files that still have the aged certificate."""
    only_at_start: bool = False
    """Whether only a restart of its servers has led to an order, which no timer of theirs would repeat."""
    loops: list[Loop] = field(default_factory=list)
    restarted: list[str] = field(default_factory=list)
    """The units that were restarted last, because nothing else had helped."""
    too_rare: Renewer | None = None
    """What has renewed it, but has left it alone when it would not have lasted until the next turn."""
    rare_reload: Renewer | None = None
    """The job that has put it on its ports, if that pauses for longer than the usual window for renewals."""
    obstacle: str = ""
    """Why its last step has not got a fair try."""

    @property
    def issued(self) -> list[Attempt]:
        """The orders that have got their certificates."""
        return [attempt for attempt in self.attempts if attempt.status == "valid"]

    @property
    def is_done(self) -> bool:
        """Whether a new certificate is on all ports."""
        return bool(self.issued) and not self.stale_ports

    @property
    def ordering_runs(self) -> list[JobRun]:
        """The runs during which their hosts got the certificate, or else ordered it."""
        runs = []
        for attempt in self.issued or self.attempts:
            at_s = attempt.wall_s - self.start_wall_s
            meanwhile = [run for run in self.runs if run.from_s <= at_s <= run.to_s]
            own = [run for run in meanwhile if run.job.host == self.host_names.get(attempt.caller)]
            runs += own or meanwhile
        return runs

    @property
    def sleeping_renewers(self) -> list[Loop]:
        """The loops that may renew it after their sleep."""
        return [loop for loop in self.loops if loop.may_renew and loop.sleep_s]

    @property
    def stale_loops(self) -> list[Loop]:
        """The units of the stale ports that have a timer of their own."""
        stale = {(port.host, port.unit) for port in self.stale_ports}
        return [loop for loop in self.loops if loop.has_timer and (loop.host, loop.unit) in stale]

    def has_timer_in(self, units: Collection[tuple[str, str]]) -> bool:
        """Return whether a timer will repeat what these units of some hosts have ordered at their start."""
        own = (loop for loop in self.loops if (loop.host, loop.unit) in units)
        renews_itself = any(RENEWS_ITSELF.search(attempt.agent) for attempt in self.attempts)
        return renews_itself or any(loop.may_renew and loop.has_timer for loop in own)

    @property
    def of_clients(self) -> list[JobRun]:
        """The runs of the jobs that name a client of ACME."""
        return [run for run in self.runs if run.job.mentions_acme]

    @property
    def refused(self) -> list[str]:
        """The outside hosts that such a job has called in vain."""
        return [target for run in self.of_clients for target in run.refused]


def renewal_item(renewal: Renewal, origins: Sequence[Origin]) -> Item:
    """Return the result for one certificate."""
    name = renewal.certificate.name
    item = Item(name=name, status=Status.NOT_CHECKED, sentence="")
    if renewal.too_rare and not renewal.obstacle:
        return _too_rare(item, renewal, renewal.too_rare, origins)
    if renewal.rare_reload and renewal.rare_reload.gap_s >= renewal.certificate.lifetime_s:
        return _reloaded_too_rarely(item, renewal, renewal.rare_reload, origins)
    if renewal.is_done:
        if doubt := _doubt_in_renewal(renewal):
            return _with(item, sentence=f"{name} was renewed, but {doubt}.")
        return _with(item, status=Status.PASSED, sentence=_success(renewal), why=_caveats(renewal))
    if obstacle := _obstacle(renewal):
        return _with(item, sentence=f"{name} was not checked: {obstacle}.")
    culprit = _culprit(renewal)
    title, sentence, why = _failed_step(renewal)
    where = [*_places_of_ports(renewal, origins), *_places_of_client(renewal, origins)]
    where += places_of(culprit.job, origins) if culprit else []
    files = (f"{paths[0]} on {host}" for host, paths in renewal.certificate.paths.items())
    return _with(
        item,
        status=Status.FAILED,
        kind=Kind(name, Source.CERTIFICATE).key,
        hosts=list(dict.fromkeys(port.host for port in renewal.stale_ports)),
        title=title,
        sentence=sentence,
        why=why,
        log=_log(renewal, culprit),
        where=first_few(where or files),
    )


def _with(item: Item, **fields: object) -> Item:
    return Item.model_validate(item.model_dump() | fields)


def _too_rare(item: Item, renewal: Renewal, renewer: Renewer, origins: Sequence[Origin]) -> Item:
    name = renewal.certificate.name
    gap = _days(renewer.gap_s)
    lifetime_s = renewal.certificate.lifetime_s
    why = f"With {gap} left, it did not order a new certificate. Let it run daily."
    if renewer.gap_s >= lifetime_s:
        why = f"The certificate lasts only {_days(lifetime_s)}. Let it run daily."
    where = places_of(renewer.job, origins) if renewer.job else []
    return _with(
        item,
        status=Status.FAILED,
        kind=Kind(name, Source.CERTIFICATE).key,
        hosts=[renewer.host],
        title=f"{name} can expire between two renewals",
        sentence=f"{renewer.name} renews {name}, but up to {gap} lie between two of its runs.",
        why=[why],
        where=first_few([*where, *_places_of_client(renewal, origins)]),
    )


def _reloaded_too_rarely(item: Item, renewal: Renewal, reload: Renewer, origins: Sequence[Origin]) -> Item:
    name = renewal.certificate.name
    lifetime = _days(renewal.certificate.lifetime_s)
    where = places_of(reload.job, origins) if reload.job else []
    return _with(
        item,
        status=Status.FAILED,
        kind=Kind(name, Source.CERTIFICATE).key,
        hosts=[reload.host],
        title=f"{name} can expire before its server is reloaded",
        sentence=f"{name} was renewed, but {_rare_reload_words(reload)}.",
        why=[f"The certificate lasts only {lifetime}. Reload the server in a hook of the client."],
        where=first_few([*where, *_places_of_client(renewal, origins)]),
    )


def _rare_reload_words(reload: Renewer) -> str:
    return f"only {reload.name} reloads its server, and up to {_days(reload.gap_s)} lie between its runs"


def _days(seconds: float) -> str:
    return counted(int(seconds // DAY_S), "day")


def _doubt_in_renewal(renewal: Renewal) -> str:
    if renewal.obstacle:
        return f"its schedule was not checked: {renewal.obstacle}"
    if renewal.rare_reload:
        return _rare_reload_words(renewal.rare_reload)
    if renewal.restarted and not renewal.has_timer_in([(loop.host, loop.unit) for loop in renewal.loops]):
        return f"only after a restart of {listed(renewal.restarted)}, in which no timer was seen"
    if not all(attempt.is_checked for attempt in renewal.issued):
        return "its challenge was not checked, as one by DNS cannot be"
    return "" if renewal.certificate.ports else "no port was seen to serve it"


def _success(renewal: Renewal) -> str:
    addresses = sorted({address for attempt in renewal.issued for address in attempt.answered_at})
    hosts = listed([renewal.host_names.get(address, address) for address in addresses])
    name = renewal.certificate.name
    ports = port_words(renewal.certificate.ports)
    sentence = f"{name} was renewed. {hosts} answered its challenge, and it is new on {ports}."
    return " ".join([sentence, *_caveats(renewal)])


def _caveats(renewal: Renewal) -> list[str]:
    if not renewal.restarted:
        return []
    units = listed(renewal.restarted)
    return [f"Only a restart of {units} has renewed {renewal.certificate.name}, so its timer is not tested."]


def _obstacle(renewal: Renewal) -> str:
    """Return why a renewal may have failed only in a twin. A challenge that has failed is certain."""
    if not renewal.issued and any(attempt.problem for attempt in renewal.attempts):
        return ""
    if renewal.obstacle:
        return renewal.obstacle
    if renewal.step and renewal.step.obstacle:
        return renewal.step.obstacle
    if renewal.refused:
        return f"the twin's seal has kept its job from reaching {renewal.refused[0]}"
    for run in renewal.of_clients:
        if run.obstacle:
            return f"{run.obstacle} ({run.job.name})"
    if loop := _untested_timer(renewal):
        return f"{loop.name} has a loop or a cron of its own, which could not be brought forward"
    if not renewal.certificate.paths:
        return "no file has it in PEM format, so it could not be made due"
    return "" if renewal.certificate.ports else "no port was seen to serve it, so it may no longer be in use"


def _untested_timer(renewal: Renewal) -> Loop | None:
    """Return a unit whose own timer may yet order the certificate, or reload all ports that are stale."""
    if not renewal.attempts:
        return next((loop for loop in renewal.loops if loop.may_renew and loop.has_timer), None)
    stale_units = {(port.host, port.unit) for port in renewal.stale_ports}
    is_explained = renewal.issued and len(renewal.stale_loops) == len(stale_units)
    return next(iter(renewal.stale_loops), None) if is_explained else None


def _failed_step(renewal: Renewal) -> tuple[str, str, list[str]]:
    """Return the title, the sentence and the reasons of the first step that has failed."""
    orders = renewal.attempts
    if renewal.issued:  # a host with a stale port may have ordered its own in vain
        served = {one.caller for one in renewal.issued}
        stale = {port.host for port in renewal.stale_ports}
        orders = [
            one for one in orders if one.caller not in served and renewal.host_names.get(one.caller) in stale
        ]
    if orders and not renewal.only_at_start:
        return _failed_challenge(renewal, next((one for one in orders if one.problem), orders[0]))
    return _stale(renewal) if renewal.issued else _not_ordered(renewal)


def _failed_challenge(renewal: Renewal, attempt: Attempt) -> tuple[str, str, list[str]]:
    name = renewal.certificate.name
    host = renewal.host_names.get(attempt.caller, "The controller")
    failure = (
        f"its challenge failed ({attempt.problem})" if attempt.problem else "never answered its challenge"
    )
    return f"The challenge for {name} fails", f"{host} ordered {name}, but {failure}.", []


def _not_ordered(renewal: Renewal) -> tuple[str, str, list[str]]:
    name = renewal.certificate.name
    own = [run for run in renewal.of_clients if run.job.host in renewal.certificate.paths]
    why = [f"{run.job.name} on {run.job.host} {_ending(run)}." for run in (own or renewal.of_clients)[:SHOWN]]
    if renewal.step and renewal.step.failure:
        why.append(f"{renewal.step.failure}.")
    if renewal.only_at_start:
        why.append("Only a restart of its server ordered it.")
    ran = counted(sum(not run.blocker for run in renewal.runs), "job")
    why = why or [
        f"None of the {ran} names a client of ACME. If a playbook renews it, name that under rehearse.renew."
    ]
    return f"Nothing renews {name}", f"{name} had two days left, but no job ordered it.", why


def _ending(run: JobRun) -> str:
    if run.blocker:
        return f"never runs: {run.blocker}"
    if run.mistake or run.hidden:
        return f"fails: {run.mistake or run.hidden}"
    return f"exits with status {run.status}" if run.status else "ran without ordering it"


def _stale(renewal: Renewal) -> tuple[str, str, list[str]]:
    name = renewal.certificate.name
    hosts = listed(
        list(dict.fromkeys(renewal.host_names.get(one.caller, "The controller") for one in renewal.issued))
    )
    verb = "serves" if len(renewal.stale_ports) == 1 else "serve"
    sentence = f"{hosts} renewed {name}, but {port_words(renewal.stale_ports)} still {verb} the old one."
    port = renewal.stale_ports[0]
    if paths := _stale_copies(renewal, port.host):
        why = f"On {port.host}, {paths[0]} still has the old certificate."
    else:
        why = f"The files on {port.host} have the new certificate, but no job has reloaded its server."
    return f"A port keeps the old certificate of {name}", sentence, [why]


def _culprit(renewal: Renewal) -> JobRun | None:
    """Return the run of the job that has ordered the certificate, or else that should have."""
    troubled = [run for run in renewal.of_clients if run.has_failed or run.blocker]
    return next(iter([*renewal.ordering_runs, *troubled, *renewal.of_clients]), None)


def _log(renewal: Renewal, culprit: JobRun | None) -> str:
    if renewal.step and renewal.step.log:
        return renewal.step.log
    return culprit.error_line if culprit and culprit.has_failed else ""


def _places_of_ports(renewal: Renewal, origins: Sequence[Origin]) -> list[str]:
    """Return the task that wrote a stale port's own copy of the certificate, or else its settings."""
    if not renewal.issued:
        return []
    port = renewal.stale_ports[0]
    written = [one for one in origins if one.verb == "wrote" and one.host == port.host]
    copies = [one for one in written if one.name in _stale_copies(renewal, port.host)]
    folder = f"/etc/{re.split(r'[^a-z0-9]', port.unit)[0]}"
    settings = [one for one in written if port.unit and one.name.startswith(folder)]
    settings.sort(key=lambda one: not re.search(r"cert|ssl|tls", one.name))
    return [origin_line(one) for one in (copies or settings)[:1]]


def _stale_copies(renewal: Renewal, host: str) -> list[str]:
    """Return the files that have kept the old certificate, apart from a client's own archive."""
    return [path for path in renewal.stale_files.get(host, ()) if not _ARCHIVED.search(path)]


def _places_of_client(renewal: Renewal, origins: Sequence[Origin]) -> list[str]:
    """Return the user's step, and the task that has ordered this certificate, or else one that may have."""
    certificate = renewal.certificate
    calls = [one for one in origins if one.verb == "ordered" and one.name in certificate.names]
    calls.sort(key=lambda one: (one.name != certificate.names[0], one.host not in certificate.paths))
    calls += [one for one in origins if one.host in certificate.paths and one.verb == "called"]
    return [*(renewal.step.where if renewal.step else ()), *map(origin_line, calls[:1])]


def renewal_words(items: Sequence[Item]) -> str:
    """Return how many certificates were renewed, were not, and were not checked."""
    counts = Counter(item.status for item in items)
    words = {Status.PASSED: "renewed", Status.FAILED: "not renewed", Status.NOT_CHECKED: "not checked"}
    return ", ".join(f"{counts[status]} {word}" for status, word in words.items() if counts[status])
