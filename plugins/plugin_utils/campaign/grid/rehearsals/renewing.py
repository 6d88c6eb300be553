# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make each certificate of a twin due in turn, and see whether the site's own jobs renew it."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import Annotated

from pydantic import BaseModel, Field

from ....engine.looking import Cartographer
from ....records.rehearsal import Item, Status
from ....records.site_map import End, Text
from ....twin.authorities import Authorities
from ....twin.stand_in_server.authority import TIME_LEFT, Issuer
from ....twin.standing_in import StandingIn
from .aging import Aging
from .certificates import Certificates, Port, SiteCertificate, parse_certificate, port_words
from .job_runner import JOB_S, JobRunner, Stopped
from .renewal_verdicts import Renewal, renewal_item
from .renewers import Gap, Loop, Loops, Renewer, Woken, rarest_needed, unit_words
from .site_jobs import Job
from .steps import run_step

MAX_RENEWED = 10
RELOAD_S = 10.0
"""A server gets this long to serve a new certificate."""
OWN_ORDER_S = 30.0
"""A unit that renews by itself gets this long after its restart, or after its sleep."""
CLIENT_S = 600.0
"""The limit of a job that names a client. Some clients first sleep for up to eight minutes."""
POSTFIX_IDLE_S = 110
"""Postfix ends a process that has been idle for 100 s."""
USUAL_WINDOW = 1 / 3
"""Clients renew a certificate when this part of its lifetime is left."""
HTTPS_PORT = 443
Certificate = Annotated[str, Field(max_length=2**15)]
Path = Annotated[str, Field(max_length=4096)]


class _Found(BaseModel):
    found: Annotated[list[tuple[Path, Certificate]], Field(max_length=1000)]
    is_complete: bool


class _Served(BaseModel):
    served: Annotated[list[tuple[int, Text, Certificate]], Field(max_length=5000)]


class Renewing:
    """The rehearsal of all certificates. Any method raises Stopped, LabError or OSError.

    Only one is due at a time, or the hook of one would reload the server of another. The jobs that name a
    client of ACME run first. The others follow only if a port is still stale, as one of them may reload it.
    Loops that sleep are woken. If there is still no order, the units that may renew at their start are
    restarted.
    """

    def __init__(self, runner: JobRunner, standing_in: StandingIn):
        self._runner = runner
        self._standing_in = standing_in
        self._plan = runner.rehearsing.run.plan
        self._issuer = Issuer(Authorities(standing_in.paths).own()[1])
        self._addresses = {node.name: node.address for node in self._plan.nodes}
        self._aged: set[str] = set()
        self._gaps_s: dict[tuple[str, str], int] = {}
        self._client_s = CLIENT_S
        self._began_wall_s = 0.0

    def items(self) -> Iterator[Item]:
        """Yield the result for each certificate, and then list those of other authorities."""
        if not self._standing_in.check_challenges(0):
            yield _unchecked(
                "certificates", "The twin's stand-in is too old for this; run `testbed down` and `up`."
            )
            return
        certificates = Certificates(self._issuer)
        yield from self._find_files(certificates, self._plan.members)
        self._find_ports(certificates)
        own = sorted(certificates, key=lambda certificate: (not certificate.ports, certificate.name))
        if not own:
            yield _unchecked("certificates", "No host has a certificate from the twin's stand-in.")
        jobs = self._runner.list_jobs() if own else []
        for place, certificate in enumerate(own):
            if place < MAX_RENEWED and self._runner.left_s > 0:
                yield renewal_item(self._renew(certificate, jobs), self._runner.origins)
            else:
                yield _unchecked(
                    certificate.name, f"{certificate.name} was not checked: {place} others came first."
                )
        for name, ports in certificates.others.items():
            sentence = (
                f"The certificate on {port_words(ports)} ({name}) is not from the stand-in, so not aged."
            )
            yield Item(name=name, status=Status.LISTED, sentence=sentence)

    def _find_files(self, certificates: Certificates, hosts: Sequence[str]) -> Iterator[Item]:
        for host in hosts:
            answer = self._runner.ask(host, "find_certificates", {"issuer": self._issuer.name}, _Found)
            certificates.add_files(host, answer.found)
            if not answer.is_complete:
                yield _unchecked(host, f"{host} has too many files to search them all for certificates.")

    def _find_ports(self, certificates: Certificates) -> None:
        site_map = Cartographer.of_plan(self._plan, self._runner.rehearsing.hosts).sockets()
        for host, problem in site_map.problems.items():
            raise Stopped(f"{host}: {problem}")
        ordered = [name.replace("*", "www") for name in self._standing_in.ordered_names()]
        names = [certificate.server_name for certificate in certificates] or ordered
        for host in self._plan.members:
            listeners = (one for one in site_map.listeners if one.end.host == host and one.port.isdecimal())
            ends = {int(one.port): one.end for one in listeners}
            for number, name, text in self._served(host, list(ends), [*names[: 2 * MAX_RENEWED], ""]):
                end = ends.get(number, End())
                certificates.add_port(Port(host, number, name, end.unit, end.program), text)

    def _served(self, host: str, ports: Sequence[int], names: Sequence[str]) -> list[tuple[int, str, str]]:
        question = {"address": self._addresses[host], "ports": ports, "names": names}
        return self._runner.ask(host, "served_certificates", question, _Served).served

    def _renew(self, certificate: SiteCertificate, jobs: Sequence[Job]) -> Renewal:
        renewal = self._new_renewal(certificate)
        aging = self._age(certificate, TIME_LEFT)
        try:
            self._standing_in.check_challenges(self._runner.left_s)
            self._let_site_renew(renewal, jobs)
        finally:
            self._standing_in.check_challenges(0)
        renewal.stale_files = aging.undo()
        if renewal.is_done:
            self._check_schedule(renewal, jobs)
        return renewal

    def _new_renewal(self, certificate: SiteCertificate) -> Renewal:
        host_names = {address: name for name, address in self._addresses.items()}
        self._began_wall_s = time.time()
        return Renewal(certificate, host_names, self._runner.rehearsing.run.start_wall_ns / 1e9)

    def _age(self, certificate: SiteCertificate, left: timedelta) -> Aging:
        aging = Aging(self._runner, self._issuer, certificate, left)
        self._aged.update(aging.aged.values())
        aging.apply()
        return aging

    def _let_site_renew(self, renewal: Renewal, jobs: Sequence[Job]) -> None:
        # Of two jobs that can renew it, the more frequent one must get the order.
        clients = sorted((job for job in jobs if job.mentions_acme), key=self._gap_s)
        others = [job for job in jobs if not job.mentions_acme]
        self._run_clients(renewal, clients)
        if not renewal.issued and renewal.refused and not any(one.problem for one in renewal.attempts):
            self._standing_in.check_challenges(0)  # it seems to need DNS; a granted order does not
            renewal.runs = []
            self._run_clients(renewal, clients)
        if renewal.is_done:
            return
        renewal.loops = self._find_loops(renewal.certificate)
        if not renewal.attempts:
            self._wake_renewers(renewal)
        rare = self._rare_jobs(renewal, others)
        if not renewal.is_done:  # a job that copies the certificate may have come before the order
            self._run_jobs(renewal, [job for job in jobs if job not in rare] if renewal.issued else others)
        if not renewal.attempts and self._restart_units(renewal) and not renewal.is_done:
            self._run_jobs(renewal, jobs)  # Apache serves what it has ordered only after a reload
        if renewal.issued:
            self._let_servers_reload(renewal)
            self._run_rare_jobs(renewal, rare)

    def _rare_jobs(self, renewal: Renewal, jobs: Sequence[Job]) -> list[Job]:
        """Return the jobs that may come too late to reload the stale ports of a new certificate."""
        if renewal.is_done or not renewal.issued:
            return []
        window_s = renewal.certificate.lifetime_s * USUAL_WINDOW
        return sorted((job for job in jobs if self._gap_s(job) > window_s), key=self._gap_s)

    def _run_rare_jobs(self, renewal: Renewal, jobs: Sequence[Job]) -> None:
        """Run the most frequent first, and note the one after which no port is stale."""
        for job in jobs:
            if not renewal.is_done:
                self._run_jobs(renewal, [job])
                if renewal.is_done:
                    renewal.rare_reload = self._as_renewer(job)

    def _as_renewer(self, job: Job) -> Renewer:
        return Renewer(f"{job.name} on {job.host}", job.host, self._gap_s(job), job)

    def _gap_s(self, job: Job) -> int:
        if (job.host, job.name) not in self._gaps_s:
            question = {"handle": job.handle, "title": job.title}
            self._gaps_s[job.host, job.name] = self._runner.ask(job.host, "job_gap", question, Gap).gap_s
        return self._gaps_s[job.host, job.name]

    def _run_clients(self, renewal: Renewal, clients: Sequence[Job]) -> None:
        rehearsal = self._runner.rehearsing.fault.rehearsal
        if rehearsal and rehearsal.renew:
            renewal.step = run_step("renew", rehearsal.renew, self._runner)
        self._run_jobs(renewal, clients, self._client_s)
        if any(run.to_s - run.from_s >= CLIENT_S for run in renewal.runs):
            self._client_s = JOB_S  # a job that never ends must not use up the time of all certificates

    def _run_jobs(self, renewal: Renewal, jobs: Sequence[Job], limit_s: float = JOB_S) -> None:
        renewal.runs += self._runner.run_all(jobs, limit_s)
        self._look(renewal, RELOAD_S, needs_order=False)

    def _find_loops(self, certificate: SiteCertificate) -> list[Loop]:
        loops = []
        for host in dict.fromkeys([*certificate.paths, *(port.host for port in certificate.ports)]):
            servers = [port.unit for port in certificate.ports if port.host == host and port.unit]
            question = {"paths": certificate.paths.get(host, []), "servers": servers}
            own = self._runner.ask(host, "find_loops", question, Loops).loops
            loops += [loop.model_copy(update={"host": host}) for loop in own]
        return loops

    def _wake(self, renewal: Renewal, loops: Sequence[Loop]) -> None:
        for loop in loops:
            if not self._runner.ask(loop.host, "end_sleeps", {"unit": loop.unit}, Woken).goes_on:
                renewal.restarted.append(loop.name)  # its shell has ended, so its restart policy takes over

    def _wake_renewers(self, renewal: Renewal) -> None:
        if sleeping := renewal.sleeping_renewers:
            self._wake(renewal, sleeping)
            self._look(renewal, OWN_ORDER_S, needs_order=True)

    def _restart_units(self, renewal: Renewal) -> bool:
        """Restart what may renew a certificate at its start; returns whether that has happened.

        Its servers come last, as their restart hides a missing reload.
        """
        ports = renewal.certificate.ports
        serving = {(port.host, port.unit) for port in ports}
        beside = [(loop.host, loop.unit) for loop in renewal.loops if (loop.host, loop.unit) not in serving]
        self._restart(renewal, beside)
        if renewal.attempts:
            return bool(renewal.issued)
        servers = [port for port in ports if port.number == HTTPS_PORT] or ports
        self._restart(renewal, [(port.host, port.unit) for port in servers if port.unit])
        if renewal.attempts and not renewal.has_timer_in(serving):
            renewal.attempts = []
            renewal.only_at_start = True
        return bool(renewal.issued)

    def _restart(self, renewal: Renewal, units: Sequence[tuple[str, str]]) -> None:
        for host, unit in dict.fromkeys(units):
            self._runner.rehearsing.hosts.by_name[host].ask_in_turn("restart_unit", {"unit": unit})
        renewal.restarted = [unit_words(host, unit) for host, unit in dict.fromkeys(units)]
        self._look(renewal, OWN_ORDER_S if units else 0.0, needs_order=True)

    def _let_servers_reload(self, renewal: Renewal) -> None:
        """Give a chance to the servers that take a new certificate without any job."""
        if sleeping := [loop for loop in renewal.stale_loops if loop.sleep_s]:
            self._wake(renewal, sleeping)
            self._look(renewal, RELOAD_S, needs_order=False)
        if not any(port.is_of_postfix for port in renewal.stale_ports):
            return
        if self._runner.left_s < POSTFIX_IDLE_S:
            renewal.obstacle = "no time was left to wait for Postfix"
            return
        for _second in range(POSTFIX_IDLE_S):  # each look would keep its old processes alive
            self._runner.pause(1.0)
        self._look(renewal, 0.0, needs_order=False)

    def _check_schedule(self, renewal: Renewal, jobs: Sequence[Job]) -> None:
        """See whether what has renewed a certificate comes often enough.

        Each client has its own idea of when one is due. So it gets one whose time just lasts until its next
        turn: if it leaves that alone, the certificate may expire.
        """
        renewers = [self._as_renewer(run.job) for run in renewal.ordering_runs]
        if not (renewal.ordering_runs or renewal.step or renewal.restarted):
            renewers = [Renewer(loop.name, loop.host, loop.sleep_s) for loop in renewal.sleeping_renewers]
        rarest = rarest_needed(renewers)
        if rarest is None or rarest.gap_s <= TIME_LEFT.total_seconds():
            return
        present = self._present(renewal.certificate)
        if rarest.gap_s >= present.lifetime_s:
            renewal.too_rare = rarest
            return
        early = self._new_renewal(present)
        aging = self._age(present, timedelta(seconds=rarest.gap_s))
        if rarest.job:
            own = [job for job in jobs if job.mentions_acme or job == rarest.job]
            self._run_jobs(early, [job for job in own if self._gap_s(job) <= rarest.gap_s], self._client_s)
        else:
            early.loops = renewal.loops
            self._wake_renewers(early)
        aging.undo()
        if not early.attempts:
            renewal.too_rare = rarest
            renewal.obstacle = next((run.obstacle for run in early.runs if run.obstacle), "")

    def _present(self, certificate: SiteCertificate) -> SiteCertificate:
        """Return a certificate with the files that have it after its renewal, and without its ports."""
        certificates = Certificates(self._issuer)
        list(self._find_files(certificates, list(certificate.paths)))
        same = (one for one in certificates if set(one.names) == set(certificate.names))
        return next(same, certificate)

    def _look(self, renewal: Renewal, wait_s: float, needs_order: bool) -> None:
        """Note the orders and the stale ports, and wait for both unless nothing has been ordered."""
        deadline_s = time.monotonic() + wait_s
        names = set(renewal.certificate.names)
        while True:
            recent = (one for one in self._standing_in.attempts() if one.wall_s >= self._began_wall_s)
            renewal.attempts = [one for one in recent if names & set(one.names)]
            renewal.stale_ports = [
                port for port in renewal.certificate.ports if not self._is_new(port, renewal)
            ]
            is_hopeless = not (renewal.issued or needs_order)
            if renewal.is_done or is_hopeless or time.monotonic() >= deadline_s:
                return
            self._runner.pause(1.0)

    def _is_new(self, port: Port, renewal: Renewal) -> bool:
        if not renewal.issued:
            return False
        old = {*renewal.certificate.versions, *self._aged}
        served = [text for _number, _name, text in self._served(port.host, [port.number], [port.server_name])]
        parsed = list(map(parse_certificate, served))
        return old.isdisjoint(served) and any(one and self._issuer.has_issued(one) for one in parsed)


def _unchecked(name: str, sentence: str) -> Item:
    return Item(name=name, status=Status.NOT_CHECKED, sentence=sentence)
