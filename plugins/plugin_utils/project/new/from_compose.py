# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The first files of a system whose nodes are the services of a Compose file."""

from __future__ import annotations

import ipaddress
import os
import re
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from string import digits

import yaml

from ....module_utils.mistake import Mistake
from ...images.building import NOTHING_TO_BUILD, build_images
from ...images.compose import Project
from ...images.compose_service import Service
from ...images.notes import new_notes
from ...images.reading import JOB, Compose, ComposeFile
from ...images.shared_volumes import sharing_notes
from ...inputs.validation import InputError, Source
from ...twin.units_key import single_point_lines

OUTAGE_LINE = "longest_outage: 5s # FILL IN: what one crash, cut or reboot may cost"
SYSTEM = """---
# All keys: docs/reference/system.md.
title: {name}
compose:
  files: {files}
  clients_use: {clients_use} # FILL IN: the services that clients talk to
  jobs: {jobs} # FILL IN: the services that run once and exit
{more}  # images: {{"app:dev": "docker-archive:app.tar"}} # for images that are in no registry or local store
ports: {{client: {port}}} # FILL IN: the port inside those containers
{promises}
chain_episodes: true # a search resets less often; remove this if your client relies on an empty start
log_errors: ["panic: "] # FILL IN: regular expressions for log lines that fail a run
"""
APPLICATION = """---
# All keys: docs/reference/system.md.
title: {name}
compose:
  files: {files}
  jobs: {jobs} # FILL IN: the services that run once and exit
{more}chain_episodes: true # a search resets less often; remove this if your load relies on an empty start
# FILL IN: regular expressions for log lines that fail a run. These show bugs in Go and crashed workers.
log_errors: ["panic: runtime error", "fatal error: ", "PANIC: ", "Segmentation fault"]
{load}{promises}
# FILL IN: each check lists what it finds
# always:
#   no stock is negative: {{in: db, sql: "SELECT * FROM stock WHERE amount < 0"}}
# eventually:
#   every order is paid: {{http: "http://app:8080/unpaid"}}
# sometimes:
#   a payment was retried: {{log: retrying}}
# FILL IN: if your load sends $TESTBED_ID, list the stored ids. Each acknowledged one must be there once.
# acknowledged: {{in: db, sql: SELECT reference FROM orders}}
"""
CLUSTER = """---
# Each service of the Compose file is a node. All keys: docs/reference/cluster.md.
plugin: foundation.testbed.cluster
testbed_id: {name}
subnet: none # each cluster on this machine needs its own
applications: [{name}]
partition_tolerance: {tolerance} # how many nodes faults may take down at once
allow_outages: true # a search may take all nodes down
resource_limits: {{memory: 1G, disk: 2G}} # FILL IN: of each node; a JVM often needs more
"""


@dataclass(frozen=True)
class ComposeRequest:
    """The options of `testbed new` for a Compose file; paths are relative to the project."""

    files: Sequence[str]
    profiles: Sequence[str] = ()
    copy_from: Sequence[str] = ()
    warn: Callable[[str], object] = print
    build: bool = False
    report: Callable[[str], object] = print
    load: str | None = None


def from_compose(
    name: str, project: Path, request: ComposeRequest, example: Mapping[str, str]
) -> tuple[dict[str, str], str]:
    """Return the text of each file, and the subnet that fixed addresses need; raises InputError."""
    if request.load is not None and not request.load.strip():
        raise InputError(Mistake("--load", given="''", allowed="a shell command"))
    paths = [project / each for each in request.files]
    file = ComposeFile(paths, request.profiles, {})
    if not (serving := front_services(file.project)):
        raise file.source.refused(Mistake("services", given="only jobs", allowed="at least one server"))
    settings = Compose(
        files=[os.path.relpath(path, project / "roles" / name) for path in paths],
        clients_use=serving,
        jobs=sorted(file.project.awaited(JOB)),
        profiles=list(request.profiles),
        copy_from=[
            each if Path(each).is_absolute() else os.path.relpath(project / each, file.folder)
            for each in request.copy_from
        ],
    )
    containers = file.containers(name, settings, Source(file.source.name), project.resolve())
    if request.build and not build_images(containers, request.report, request.warn):
        request.warn(NOTHING_TO_BUILD)
    if problems := list(containers.unbuilt()):
        raise file.source.refused(problems)
    notes = new_notes(containers, project / "roles" / name, again=True)
    for warning in (*notes, *containers.warnings, *containers.pulled_instead(), *sharing_notes(containers)):
        request.warn(warning)
    nodes = [node for node, each in containers.members.items() if each.serves]
    lists = {key: _line(value) for key, value in settings}
    more = "".join(f"  {key}: {lists[key]}\n" for key in ("profiles", "copy_from") if getattr(settings, key))
    port = _port(file.project.services[serving[0]]) or 8080
    system, scenario = f"roles/{name}/system.yml", f"scenarios/{name}_killed.yml"
    client = example[system][example[system].index("\nworkloads:") + 1 :]
    promises = "\n".join([OUTAGE_LINE, *single_point_lines(containers.lone_services)])
    text, killed = (
        SYSTEM.format(name=name, more=more, port=port, promises=promises, **lists) + client,
        example[scenario],
    )
    if request.load:
        load = yaml.safe_dump({"load": "".join(request.load)}, width=10**6, allow_unicode=True)
        text = APPLICATION.format(name=name, more=more, load=load, promises=promises, **lists)
        killed = re.sub(r"(?m)^(workload|success_criteria):.*\n( .*\n)*", "", killed)
    return {
        system: text,
        f"inventories/{name}/cluster.yml": CLUSTER.format(name=name, tolerance=max(1, (len(nodes) - 1) // 2)),
        scenario: killed.replace("[n1]", _line(nodes[:1])),
    }, _subnet(file.project)


def front_services(project: Project) -> list[str]:
    """Guess which services clients use: of one image, with ports, many, and waiting for the others."""
    servers = {
        name: each
        for name, each in sorted(project.services.items())
        if each.replicas and name not in project.awaited(JOB)
    }
    count = Counter(each.image for each in servers.values())
    best = max(
        servers.values(),
        key=lambda each: (bool(_port(each)), count[each.image], len(each.depends_on)),
        default=None,
    )
    stems = {name.rstrip(digits) for name, each in servers.items() if _port(each)}
    return [
        name
        for name, each in servers.items()
        if best
        and each.image == best.image
        and (_port(each) or not _port(best) or name.rstrip(digits) in stems)
    ]


def _port(service: Service) -> int:
    given = (
        f"{each.get('target')}/{each.get('protocol')}" if isinstance(each, dict) else each
        for each in (*service.ports, *service.expose)
    )
    matches = (
        re.match(r"\d+", str(each).rpartition(":")[2]) for each in given if not str(each).endswith("/udp")
    )
    return next((int(match[0]) for match in matches if match), 0)


def _subnet(project: Project) -> str:
    """Return the smallest network of at least 256 addresses that has all fixed ones; empty without any."""
    fixed = [
        ipaddress.IPv4Address(address) for each in project.services.values() for address in each.addresses
    ]
    networks = (
        ipaddress.IPv4Network((each, length), False) for each in fixed[:1] for length in range(24, 15, -1)
    )
    return next((str(network) for network in networks if all(each in network for each in fixed)), "")


def _line(value: object) -> str:
    return yaml.safe_dump(value, default_flow_style=True, width=10**6, allow_unicode=True).strip()
