# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The containers that Docker and Podman keep on this host, and the unit that stands for each.

A container for which a service waits, as with `docker run`, belongs to that service. Any other is a unit of
its own, such as `shop-api.docker.service`. Docker's are read from its files: that is quick, works while the
daemon hangs, and cannot start the daemon through its socket. No container's environment is kept.

`testbed attach` runs the text of this file, so it imports only the standard library.
"""

from __future__ import annotations

import contextlib
import json
import math
import os
import re
import subprocess
import threading
import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from itertools import starmap, takewhile
from pathlib import Path
from typing import Any, NamedTuple, Optional

DOCKER = "docker"
PODMAN = "podman"
STARTERS = {DOCKER: "docker.service", PODMAN: "podman-restart.service"}
"""The unit that starts an engine's containers at boot."""
ENGINE_SOCKETS = ("/docker.sock", "/podman.sock")
PROC = Path("/proc")
DOCKER_ROOT = Path("/var/lib/docker")
DOCKER_SETTINGS = Path("/etc/docker/daemon.json")
DOCKER_PID = Path("/run/docker.pid")
PODMAN_ROOT = Path("/var/lib/containers/storage")
PODMAN_DATABASES = ("db.sql", "db.sql-wal", "libpod/bolt_state.db")
PODMAN_SCOPES = ("/sys/fs/cgroup/machine.slice", "/sys/fs/cgroup/systemd/machine.slice")
OWNERS = Path("/run/foundation-testbed/container-owners")
"""Has the service of each container that has one, as a fault may kill the client that shows this."""
INSPECTED = OWNERS.with_name("podman.json")
"""Podman's last answer. It saves the next process a question, and lets a heal go on while Podman fails."""
INSPECT_S = 10.0
BUSY_S = 0.5
CLIENTS_AGAIN_S = 1.0
CLIENTS = ("docker", "docker-compose", "podman", "podman-compose")
POLICIES = ("on-failure", "unless-stopped", "always")
LISTED = "all containers are listed"
COMPOSE = "com.docker.compose."
_ID = "[0-9a-f]{64}"
_GROUP = re.compile(rf"/(libpod-|docker-|)({_ID})")
_UNIT = re.compile(rf".+\.({DOCKER}|{PODMAN})(\.service)?")
_TIME = re.compile(r"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)")

_files: dict[Path, tuple[object, Any]] = {}
_owners: dict[str, tuple[str, float]] = {}
"""By each run of a container, its service, and until when that is known."""


class Published(NamedTuple):
    """A port of the host that leads to a container. An empty `address` stands for all."""

    protocol: str
    address: str
    port: int
    inner_port: int


class Network(NamedTuple):
    """A container's place in one network."""

    address: str
    prefix_length: int
    gateway: str


class Client(NamedTuple):
    """A `docker` or `podman` command that runs in a service."""

    service: str
    words: Sequence[str]
    folder: str
    pid: int = 0


@dataclass(frozen=True)
class Container:
    """One container, as its engine has last recorded it."""

    engine: str
    id: str
    name: str
    image: str = ""
    compose: Optional[Mapping[str, str]] = None
    """Compose's labels, without their prefix."""
    owner: str = ""
    policy: str = "no"
    max_retries: int = 0
    is_attached: bool = False
    removes_itself: bool = False
    recorded_pid: int = 0
    is_meant_to_run: bool = False
    was_stopped: bool = False
    status: int = 0
    restarts: int = 0
    started_ns: int = 0
    has_terminal: bool = False
    networks: Sequence[Network] = ()
    published: Sequence[Published] = ()
    writes_to: Sequence[str] = ()
    """The host's paths that it has mounted for writing."""
    controls_engine: bool = False
    """Whether it has mounted the socket of an engine, which takes commands even if that is read-only."""

    @property
    def unit(self) -> str:
        """The unit that stands for it."""
        return self.owner or unit_name(self.engine, self.name, self.compose or {})

    @property
    def invocation(self) -> str:
        """What tells its last start from any other."""
        return f"{self.id[:12]}-{self.started_ns}"

    @property
    def compose_files(self) -> list[str]:
        """The paths of its Compose files. Compose 1 has recorded them as they were typed."""
        compose = self.compose or {}
        home = compose.get("project.working_dir", "")
        given = map(Path, filter(None, compose.get("project.config_files", "").split(",")))
        return [str(path if path.is_absolute() else Path(home, path.name)) for path in given]

    @property
    def runs_once(self) -> bool:
        """Whether it is a job, or could not be started again."""
        return self.removes_itself or (self.compose or {}).get("oneoff") == "True"

    @property
    def group(self) -> str:
        """Its control group in systemd's hierarchy; empty unless it runs. After a boot, its PID is stale."""
        text = _text(PROC / str(self.recorded_pid) / "cgroup")
        group = re.search(rf"^\d+:(?:name=systemd)?:(.*?{self.id}[^/\n]*)", text, re.MULTILINE)
        return group[1] if group else ""

    @property
    def pid(self) -> int:
        """Its first process; 0 unless it runs."""
        return self.recorded_pid if self.group else 0


def unit_name(engine: str, name: str, compose: Mapping[str, str]) -> str:
    """Return the unit of a container that no service owns. All versions of Compose give the same. Pure."""
    if "project" in compose and "service" in compose and compose.get("oneoff") != "True":
        number = compose.get("container-number", "1")
        name = "-".join([compose["project"], compose["service"], *([] if number == "1" else [number])])
    return f"{re.sub(r'[^A-Za-z0-9_.-]', '_', name.lstrip('/'))}.{engine}.service"


def engine_of(unit: str) -> str:
    """Return the engine in the name of a container's unit; empty for any other unit. Pure."""
    match = _UNIT.fullmatch(unit)
    return match[1] if match else ""


def compose_labels(labels: Optional[Mapping[str, str]]) -> dict[str, str]:
    """Return the labels that Compose has set, without their prefix. Pure."""
    return {
        key.removeprefix(COMPOSE): text for key, text in (labels or {}).items() if key.startswith(COMPOSE)
    }


def wall_ns(stamp: str) -> int:
    """Return the Unix time of a stamp as Go writes it; 0 for its zero time, or any other text. Pure."""
    match = _TIME.match(stamp)
    if not match or stamp.startswith("0001"):
        return 0
    seconds = datetime.fromisoformat(match[1] + match[3].replace("Z", "+00:00")).timestamp()
    return int(seconds) * 10**9 + int((match[2] or "").ljust(9, "0")[:9])


def parse_container(engine: str, record: Mapping[str, Any]) -> Container:
    """Return the container in Docker's files or in Podman's `inspect`; raises KeyError. Pure."""
    config = record["Config"]
    state = record["State"]
    policy = record["HostConfig"].get("RestartPolicy") or {}
    settings = record.get("NetworkSettings") or {}
    owner = (config.get("Labels") or {}).get("PODMAN_SYSTEMD_UNIT", "")
    mounts = record.get("Mounts") or (record.get("MountPoints") or {}).values()
    return Container(
        engine=engine,
        id=record.get("ID") or record["Id"],
        name=record["Name"].lstrip("/"),
        image=config.get("Image", ""),
        compose=compose_labels(config.get("Labels")),
        # podman-compose sets this label even if no unit runs it.
        owner="" if owner.startswith("podman-compose@") else owner,
        policy=policy["Name"] if policy.get("Name") in POLICIES else "no",
        max_retries=policy.get("MaximumRetryCount", 0),
        is_attached=engine == PODMAN or bool(config.get("AttachStdout")),
        removes_itself=bool(record["HostConfig"].get("AutoRemove")),
        recorded_pid=state.get("Pid", 0),
        is_meant_to_run=bool(state.get("Running") or state.get("Restarting")),
        was_stopped=bool(record.get("HasBeenManuallyStopped") or state.get("StoppedByUser")),
        status=state.get("ExitCode", 0),
        restarts=record.get("RestartCount", 0),
        started_ns=wall_ns(state.get("StartedAt", "")),
        has_terminal=bool(config.get("Tty")),
        networks=[
            Network(network["IPAddress"], network["IPPrefixLen"], network.get("Gateway", ""))
            for network in (settings.get("Networks") or {}).values()
            if network.get("IPAddress")
        ],
        published=list(dict.fromkeys(_published(settings.get("Ports") or {}))),
        writes_to=list(filter(None, (_source(mount, record) for mount in mounts if mount.get("RW")))),
        controls_engine=any(_source(mount, record).endswith(ENGINE_SOCKETS) for mount in mounts),
    )


def _published(ports: Mapping[str, Any]) -> Iterator[Published]:
    for name, bindings in ports.items():
        inner_port, _slash, protocol = name.partition("/")
        for binding in bindings or ():
            address = "" if binding["HostIp"] in ("0.0.0.0", "::") else binding["HostIp"]
            yield Published(protocol, address, int(binding["HostPort"]), int(inner_port))


def _source(mount: Mapping[str, Any], record: Mapping[str, Any]) -> str:
    """Return the host's path of a mount. Of a volume, Docker may have recorded only the name."""
    if mount.get("Source") or not mount.get("Name"):
        return str(mount.get("Source") or "")
    return f"{record['HostsPath'].rpartition('/containers/')[0]}/volumes/{mount['Name']}/_data"


def waits_for(client: Client, container: Container) -> bool:
    """Return whether a command stays in the foreground for as long as a container runs. Pure."""
    words = set(client.words)
    compose = container.compose or {}
    if "up" in words and compose:
        home = compose.get("project.working_dir", "")
        paths = {os.path.normpath(Path(client.folder, word)) for word in words}
        if words & {"-f", "--file"}:
            is_its_project = not paths.isdisjoint(container.compose_files)
        else:
            is_its_project = home in (client.folder, *paths)
        return is_its_project and not words & {"-d", "--detach", "--wait"}
    is_named = bool(words & {container.name, container.id, container.id[:12]})
    if "run" in words:
        is_its_own = is_named if "--name" in words else container.image in words
        # Podman does not record a detached start. The container's own command may have a `-d`, too.
        image = container.image.rpartition("/")[2].partition(":")[0]
        options = takewhile(
            lambda word: word.rpartition("/")[2].partition(":")[0] != image or word == container.name,
            client.words,
        )
        is_detached = container.engine == PODMAN and not {"-d", "--detach"}.isdisjoint(options)
        return is_its_own and container.is_attached and not is_detached
    attaches = "start" in words and bool(words & {"-a", "-ai", "-ia", "--attach"})
    return is_named and (attaches or bool(words & {"attach", "wait"}))


def containers(engines: Collection[str] = (DOCKER, PODMAN), remembers: bool = True) -> list[Container]:
    """Return the containers of some engines, also those that do not run. The last to start come last."""
    recorded = list(_of_docker()) if DOCKER in engines else []
    if PODMAN in engines:
        recorded += _of_podman(remembers)
    now_s = time.monotonic()
    unknown = [container for container in recorded if _owners.get(container.invocation, ("", 0.0))[1] < now_s]
    clients = list(running_clients()) if unknown else []
    for container in unknown:
        owner = container.owner or _find_owner(container, clients, remembers)
        # After a boot, Docker may start a container before the command that then waits for it.
        _owners[container.invocation] = (owner, math.inf if owner else now_s + CLIENTS_AGAIN_S)
    owned = [replace(container, owner=_owners[container.invocation][0]) for container in recorded]
    return sorted(owned, key=lambda container: container.started_ns)


def named(units: Sequence[str]) -> dict[str, Container]:
    """Return the containers that have some of these names. While one is replaced, the newer counts."""
    engines = set(map(engine_of, units)) - {""}
    by_unit = {container.unit: container for container in containers(engines)} if engines else {}
    return {unit: by_unit[unit] for unit in units if engine_of(unit) and unit in by_unit}


def running(units: Optional[Collection[str]] = None) -> list[Container]:
    """Return the containers that run, or only those of some units."""
    own = (container for container in containers() if units is None or container.unit in units)
    return [container for container in own if container.pid]


def outside_units(units: Collection[str]) -> list[Container]:
    """Return the running containers of some units, as far as they may have control groups of their own.

    That leaves out a host's Quadlets, and saves asking Podman.
    """
    engines = [DOCKER]
    if PODMAN_ROOT.is_dir() and any(next(Path(top).glob("*libpod*"), None) for top in PODMAN_SCOPES):
        engines.append(PODMAN)
    return [container for container in containers(engines) if container.unit in units and container.pid]


def unit_in(groups: str) -> str:
    """Return the unit of the container in the text of /proc/PID/cgroup; empty if there is none."""
    match = _GROUP.search(groups)
    candidates = containers([PODMAN if match[1] == "libpod-" else DOCKER]) if match else ()
    return next((container.unit for container in candidates if match and container.id == match[2]), "")


def _of_docker() -> Iterator[Container]:
    root = _docker_root()
    remapped = root.glob("[0-9]*.[0-9]*") if os.access(root, os.R_OK) else ()  # by `userns-remap`
    for folder in (one for store in (root, *remapped) for one in _folders_in(store / "containers")):
        with contextlib.suppress(OSError, ValueError, KeyError):  # it is being created or removed
            yield _read(folder / "config.v2.json", _docker_container)


def _docker_container(config: Path) -> Container:
    host_config = json.loads(config.with_name("hostconfig.json").read_bytes())
    return parse_container(DOCKER, {**json.loads(config.read_bytes()), "HostConfig": host_config})


def _docker_root() -> Path:
    with contextlib.suppress(OSError):
        if root := _read(DOCKER_PID, _root_in_arguments):
            return Path(root)
    with contextlib.suppress(OSError, ValueError, KeyError):
        return Path(_read(DOCKER_SETTINGS, lambda path: json.loads(path.read_bytes()))["data-root"])
    return DOCKER_ROOT


def _root_in_arguments(pid_file: Path) -> str:
    words = _words_of(_text(pid_file).strip())
    return dict(zip(words, words[1:])).get("--data-root", "")


def _read(path: Path, reader: Any) -> Any:
    """Return what a function reads from a file, which it does again only after a change."""
    status = path.stat()
    version = (status.st_ino, status.st_ctime_ns)
    if path not in _files or _files[path][0] != version:
        _files[path] = (version, reader(path))
    return _files[path][1]


def _of_podman(remembers: bool) -> list[Container]:
    """Ask Podman, unless its database has not changed. It has no daemon that this could start."""
    ids = sorted(folder.name for folder in _folders_in(PODMAN_ROOT / "overlay-containers"))
    if not ids:
        return []
    paths = (PODMAN_ROOT / name for name in PODMAN_DATABASES)
    changes_ns = [path.stat().st_ctime_ns for path in paths if path.exists()]
    version = [*ids, *changes_ns]
    last_version, last = None, []
    with contextlib.suppress(OSError, ValueError, TypeError):
        last_version, last = _read(INSPECTED, _stored_answer)
    if version == last_version:
        return last
    # A question waits for as long as Podman starts or stops a container.
    is_busy = bool(last) and any(time.time_ns() - changed_ns < INSPECT_S * 1e9 for changed_ns in changes_ns)
    try:
        command = [PODMAN, "container", "inspect", *ids]
        output = subprocess.run(
            command, capture_output=True, check=False, timeout=BUSY_S if is_busy else INSPECT_S
        ).stdout
        fresh = [
            parse_container(PODMAN, record) for record in json.loads(output) if not record.get("IsInfra")
        ]
    except (OSError, ValueError, KeyError, subprocess.SubprocessError):
        return last
    if remembers:
        note_in_run(INSPECTED, json.dumps([version, list(map(asdict, fresh))]))
    return fresh


def _stored_answer(path: Path) -> tuple[object, list[Container]]:
    version, records = json.loads(path.read_bytes())
    for record in records:
        record["networks"] = list(starmap(Network, record["networks"]))
        record["published"] = list(starmap(Published, record["published"]))
    return version, [Container(**record) for record in records]


def note_in_run(path: Path, text: str) -> None:
    """Replace a file in /run, so that no other process or thread reads a part of it."""
    fresh = path.with_name(f".{path.name}.{threading.get_native_id()}")
    with contextlib.suppress(OSError):
        path.parent.mkdir(parents=True, exist_ok=True)
        fresh.write_text(text, encoding="utf-8")
        fresh.replace(path)


def _folders_in(folder: Path) -> list[Path]:
    try:
        return [path for path in folder.iterdir() if re.fullmatch(_ID, path.name)]
    except OSError:
        return []


def _find_owner(container: Container, clients: Sequence[Client], remembers: bool) -> str:
    note = OWNERS / container.id
    owner = next((client.service for client in clients if waits_for(client, container)), "")
    if owner and remembers:
        note_in_run(note, owner)
    return owner or _text(note)


def running_clients() -> Iterator[Client]:
    """Yield the commands of the engines that run in services."""
    for process in PROC.glob("[0-9]*"):
        if _text(process / "comm").strip() in CLIENTS:
            service = re.search(r"/([^/\n]+\.service)(?:/|$)", _text(process / "cgroup"), re.MULTILINE)
            with contextlib.suppress(OSError):
                if service:
                    folder = str((process / "cwd").readlink())
                    yield Client(service[1], _words_of(process.name), folder, int(process.name))


def _words_of(pid: str) -> list[str]:
    """Return the arguments of a process, with each option's value apart."""
    words = _text(PROC / pid / "cmdline").split("\0")
    return [part for word in words if word for part in (word.split("=", 1) if word[0] == "-" else [word])]


def _text(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""


def main() -> None:
    """Print the unit of each container that runs for good, and belongs to no service. Changes nothing."""
    for container in containers(remembers=False):
        if container.pid and not (container.owner or container.runs_once):
            print(f"{container.unit} loaded active running")
    print(LISTED)


if __name__ == "__main__":
    main()
