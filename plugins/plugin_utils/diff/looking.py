# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take a `Sight` of a running twin."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from pydantic import BaseModel, ValidationError

from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ...module_utils.lab.site_network import SiteNetwork
from ...module_utils.linux.port_range import FIRST_RANDOM_PORT
from ...module_utils.paths import EXPORTER_PORT
from ..campaign.grid.rehearsals.site_jobs import Jobs, is_meant_to_run, wanted_jobs
from ..campaign.summary import checksum
from ..engine.answers import problem_of
from ..engine.hosts import Host, Hosts
from ..engine.looking import Cartographer
from ..inputs.known_secrets import known_secrets
from ..inputs.printable import printable
from ..records.origins import Origin
from ..records.short_names import short_names
from ..records.site_map import SiteMap, Text
from ..twin.filtered_ports import MAX_PORTS, SSH_PORT
from ..twin.load_proposal import Probe
from ..twin.load_search import redirects_of, served_names
from ..twin.running import Survey, survey_hosts
from .pages import is_broken
from .sight import MISSING_PATH, Contents, HostSight, JobSight, ServerSight, Sight

MAX_NAMES = 6
MAX_SERVERS = 60
MAX_PATHS = 150
MAX_EXPLAINED = 10
LOGIN_S = 20


class _Ports(BaseModel):
    are_open: list[bool]


class _Servers(BaseModel):
    servers: list[ServerSight]


class _Errors(BaseModel):
    errors: dict[Text, tuple[Text, Text]]


@dataclass(frozen=True)
class Looker:
    """Looks at the hosts at some `addresses`, and from the `observer`. Its methods raise LabError."""

    hosts: Hosts
    lab: LabPaths
    cartographer: Cartographer
    observer: str
    addresses: Mapping[str, str]
    floating_addresses: Sequence[str]
    origins: Sequence[Origin]
    users: Sequence[str]
    ssh_ports: Mapping[str, str]
    names: Sequence[str] = ()
    """Those of the site's load and of its certificates."""
    paths: Sequence[str] = ()
    """Those that are asked for in any case."""

    def look(self, earlier: Sequence[Sight]) -> Sight:
        """Return the present sight. It covers all that the `earlier` ones have, so that they compare."""
        began_wall_s = time.time()
        with ThreadPoolExecutor(2 * len(self.addresses)) as pool:
            logins = {name: pool.submit(self._logins, name) for name in self.addresses}
            surveys = survey_hosts(self._site_hosts)
            site_map = self.cartographer.sockets()
            listening = {port for survey in surveys.values() for port in survey.ports}
            redirected = redirects_of(self.hosts, site_map, self.addresses).values()
            outer = {port for pairs in redirected for port, _inner in pairs}
            hosts = pool.map(lambda host: self._host(host, surveys[host.name]), self._site_hosts)
            sight = Sight(open_ports=self._open_ports(listening | outer, earlier))
            sight.hosts = dict(zip(self.addresses, hosts, strict=True))
            for name, host in sight.hosts.items():
                units = {one.port: one.end.unit for one in site_map.listeners if one.end.host == name}
                host.listening = {port: units.get(str(port), "") for port in _fixed(surveys[name].ports)}
            sight.servers = self._servers(sight, site_map, earlier)
            sight.errors = dict(self._errors(sight, began_wall_s))
            for name, host in sight.hosts.items():
                host.logins = logins[name].result()
        return sight

    @property
    def _site_hosts(self) -> list[Host]:
        return [self.hosts.by_name[name] for name in self.addresses]

    def _address_of(self, place: str) -> str:
        return self.addresses.get(place, place)

    def _host(self, host: Host, survey: Survey) -> HostSight:
        listed = (
            job.model_copy(update={"host": host.name}) for job in _ask(host, "list_jobs", {}, Jobs).jobs
        )
        jobs = wanted_jobs(listed, self.origins)
        files = {one.name for one in self.origins if one.host == host.name and one.verb == "wrote"}
        question = {
            "files": sorted(files.union(*(job.files for job in jobs))),
            "units": survey.services,
            "names": [*self.addresses, *short_names(list(self.addresses)).values()],
        }
        sight = HostSight(**dict(_ask(host, "host_contents", question, Contents)), services=survey.services)
        for job in jobs:
            own_files = [sight.files[name].checksum for name in job.files if name in sight.files]
            sight.jobs[job.name] = JobSight(
                checksum=checksum([job.schedule, job.blocker, job.flaw, own_files]),
                is_of_site=is_meant_to_run(job, self.origins),
                mentions_acme=job.mentions_acme,
            )
        return sight

    def _logins(self, name: str) -> dict[str, bool]:
        """Log in as a playbook would. The host's key is not checked, as the playbooks may replace it."""
        options = ["BatchMode=yes", "ConnectTimeout=5", "KexAlgorithms=^curve25519-sha256"]
        options += ["StrictHostKeyChecking=no", f"UserKnownHostsFile={os.devnull}"]
        ssh = [*SiteNetwork(self.lab).inside, "timeout", str(LOGIN_S), "ssh", "-F", os.devnull]
        ssh += ["-i", str(self.lab.ssh / "id_ed25519"), "-p", self.ssh_ports[name], "-oIdentityAgent=none"]
        ssh += [f"-o{option}" for option in options]
        silent: dict[str, Any] = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.DEVNULL)
        return {
            user: subprocess.call([*ssh, "-l", user, self.addresses[name], "true"], **silent) == 0
            for user in self.users
        }

    def _open_ports(self, present: set[int], earlier: Sequence[Sight]) -> dict[str, list[int]]:
        """Try each port of the site on each host, as a kernel forwards one without any socket."""
        ports = present.union(*(host.listening for one in earlier for host in one.hosts.values()))
        ports.update(port for one in earlier for own in one.open_ports.values() for port in own)
        places = [*self.addresses, *self.floating_addresses]
        tried = [(place, port) for place in places for port in _fixed(sorted(ports))[:MAX_PORTS]]
        question = {"places": [[self._address_of(place), port] for place, port in tried]}
        answers = _ask(self.hosts.by_name[self.observer], "open_ports", question, _Ports).are_open
        are_open = [pair for pair, is_open in zip(tried, answers, strict=False) if is_open]
        return {place: [port for own, port in are_open if own == place] for place in places}

    def _servers(self, sight: Sight, site_map: SiteMap, earlier: Sequence[Sight]) -> list[ServerSight]:
        known = [server for one in earlier for server in one.servers]
        names = [*self.names, *(server.name for server in known), *served_names(self.hosts, site_map)]
        names = list(dict.fromkeys(filter(None, names)))[:MAX_NAMES]
        sight.protocols = {key: protocol for one in earlier for key, protocol in one.protocols.items()}
        self._probe_new_ports(sight, names)
        wanted = [
            ServerSight(place=place, port=port, tls=protocol == "https", name=name)
            for place in (*self.floating_addresses, *self.addresses)
            for port in sight.open_ports[place]
            if (protocol := sight.protocols.get(f"{place}:{port}"))
            for name in (*names, "")
        ][:MAX_SERVERS]
        old_paths = dict.fromkeys(path for server in known for path in server.answers)
        # What only the change has written comes first, in case there are too many.
        new_paths = [path for path in sight.written_paths if path not in old_paths]
        paths = list(dict.fromkeys(["/", MISSING_PATH, *new_paths, *self.paths, *sight.written_paths]))
        is_cut = any(path not in old_paths for path in paths[MAX_PATHS:])
        question = {
            "servers": [[self._address_of(one.place), one.port, one.tls, one.name] for one in wanted],
            "paths": paths[:MAX_PATHS],
            "known": list(old_paths),
        }
        answers = _ask(self.hosts.by_name[self.observer], "ask_pages", question, _Servers).servers
        for answer in answers:
            answer.is_complete &= not is_cut
        identity = {"place", "port", "tls", "name"}
        return [
            answer.model_copy(update=server.model_dump(include=identity))
            for server, answer in zip(wanted, answers, strict=False)
        ]

    def _probe_new_ports(self, sight: Sight, names: Sequence[str]) -> None:
        ports = ((place, port) for place, own in sight.open_ports.items() for port in own)
        new = [(place, port) for place, port in ports if f"{place}:{port}" not in sight.protocols]
        if not new:
            return
        question = {"ports": [[self._address_of(place), port] for place, port in new], "names": list(names)}
        answers = self.hosts.by_name[self.observer].ask("probe_ports", question).get("probes")
        for (place, port), answer in zip(new, answers if isinstance(answers, list) else (), strict=False):
            sight.protocols[f"{place}:{port}"] = _protocol_of(answer)

    def _errors(self, sight: Sight, since_wall_s: float) -> Iterator[tuple[str, str]]:
        answers = (item for server in sight.servers for item in server.answers.items())
        broken = [path for path, own in answers if any(is_broken(status) for status, _target in own)]
        question = {"paths": list(dict.fromkeys(broken))[:MAX_EXPLAINED], "since_wall_s": since_wall_s}
        for host in reversed(self._site_hosts if broken else []):
            for path, (program, line) in _ask(host, "errors_about", question, _Errors).errors.items():
                yield path, known_secrets().hide_in_quote(f"{program} on {host.name}: {line}")


def names_and_paths(urls: Sequence[Mapping[str, Any]]) -> tuple[list[str], list[str]]:
    """Return the names and the paths of those requests of a site's loads that only read. Pure."""
    reading = [request for request in urls if request.get("method", "GET") == "GET" and "path" in request]
    hosts = (request.get("headers", {}).get("Host", "") for request in reading)
    return [urlsplit(f"//{host}").hostname or "" for host in hosts], [request["path"] for request in reading]


def _fixed(ports: Sequence[int]) -> list[int]:
    """Return the ports that stay the same. A firewall may limit the rate of ssh, which the logins cover."""
    return [port for port in ports if 0 < port < FIRST_RANDOM_PORT and port not in (SSH_PORT, EXPORTER_PORT)]


def _protocol_of(answer: object) -> str:
    try:
        probe = Probe.model_validate(answer)
    except ValidationError:
        return ""
    return "" if probe.protocol != "http" else "https" if probe.tls else "http"


def _ask[Model: BaseModel](host: Host, task: str, question: Mapping[str, Any], model: type[Model]) -> Model:
    answer = host.ask(task, question)
    if problem := problem_of(answer):
        raise LabError(f"{host.name} does not answer: {printable(problem)}")
    try:
        return model.model_validate(answer)
    except ValidationError:
        raise LabError(f"the answer of {host.name} has an unexpected form") from None
