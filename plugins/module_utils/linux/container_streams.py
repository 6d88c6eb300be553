# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the events of Docker and Podman, and the logs of their containers.

Docker is asked on its socket, as its client would cost a process for each container.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import socket
import struct
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from typing import IO, Any, NamedTuple, Optional, cast
from urllib.parse import urlencode

from . import engine_containers
from .engine_containers import DOCKER, PODMAN, STARTERS, Container, wall_ns

DOCKER_SOCKET = "/run/docker.sock"
ANSWER_S = 20.0
ENDED = "die"
DOCKER_ACTIONS = (ENDED, "start", "oom", "kill", "stop", "restart")
PODMAN_ACTIONS = ("died", "start", "kill", "stop", "restart", "remove")
MAX_LINE_BYTES = 2**20
_FRAME = struct.Struct(">4xI")


class Event(NamedTuple):
    """What has happened to a container. `number` is the status of an exit, or the signal of a kill."""

    unit: str
    container: str
    action: str
    wall_ns: int
    number: int = 0


def parse_event(engine: str, fields: Mapping[str, Any]) -> Event:
    """Return an event as an engine has written it; raises KeyError or ValueError. Pure."""
    if engine == DOCKER:
        attributes = fields["Actor"]["Attributes"]
        unit = engine_containers.unit_name(
            engine, attributes["name"], engine_containers.compose_labels(attributes)
        )
        number = int(attributes.get("exitCode") or attributes.get("signal") or 0)
        return Event(unit, fields["Actor"]["ID"], fields["Action"], fields["timeNano"], number)
    compose = engine_containers.compose_labels(fields.get("Attributes"))
    return Event(
        unit=engine_containers.unit_name(engine, fields["Name"], compose),
        container=fields["ID"],
        action=ENDED if fields["Status"] == "died" else fields["Status"],
        wall_ns=fields.get("timeNano") or wall_ns(fields["Time"]),  # a number since Podman 5
        number=fields.get("ContainerExitCode") or 0,
    )


def events(engine: str, since_ns: int, until_ns: Optional[int] = None) -> Iterator[Event]:
    """Yield an engine's events; without an end, as they come. Raises OSError.

    Docker remembers only its last 256, and none from before its own start.
    """
    if engine == DOCKER:
        query = {
            "since": _stamp(since_ns),
            "filters": json.dumps({"type": ["container"], "event": DOCKER_ACTIONS}),
        }
        ending = {"until": _stamp(until_ns)} if until_ns else {}
        source = _from_docker(f"/events?{urlencode(query | ending)}", follows=not until_ns)
    else:
        filters = [f"--filter=event={action}" for action in PODMAN_ACTIONS]
        options = [f"--since={_stamp(since_ns)}", f"--stream={str(not until_ns).lower()}", "--format=json"]
        source = _from_podman(["events", "--filter=type=container", *filters, *options], follows=not until_ns)
    with source as stream:
        for line in stream:
            with contextlib.suppress(ValueError, KeyError):  # a warning
                yield parse_event(engine, json.loads(line))


def log_lines(container: Container, since_ns: int, follows: bool) -> Iterator[tuple[int, bytes]]:
    """Yield the time and the text of each line; if it `follows`, until the container ends. Raises OSError."""
    if container.engine == DOCKER:
        query = {"stdout": 1, "stderr": 1, "timestamps": 1, "since": _stamp(since_ns), "follow": int(follows)}
        source = _from_docker(f"/containers/{container.id}/logs?{urlencode(query)}", follows)
    else:
        options = ["--timestamps", f"--since={_stamp(since_ns)}", f"--follow={str(follows).lower()}"]
        source = _from_podman(["logs", *options, container.id], follows)
    with source as stream:
        has_frames = container.engine == DOCKER and not container.has_terminal
        for line in frames_in(stream) if has_frames else iter(lambda: stream.readline(MAX_LINE_BYTES), b""):
            stamp, _space, text = line.partition(b" ")
            at_ns = wall_ns(stamp.decode(errors="replace"))
            if at_ns >= since_ns:
                yield at_ns, text


def frames_in(stream: IO[bytes]) -> Iterator[bytes]:
    """Yield the messages of a stream in which Docker has joined the output and the errors."""
    while len(header := stream.read(_FRAME.size)) == _FRAME.size:
        yield stream.read(_FRAME.unpack(header)[0])


def is_reachable(engine: str) -> bool:
    """Return whether an engine can be asked. A connection must not start Docker through its socket."""
    is_active = ["systemctl", "is-active", "--quiet", STARTERS[DOCKER]]
    return engine == PODMAN or subprocess.run(is_active, check=False).returncode == 0


def _stamp(at_ns: int) -> str:
    return f"{at_ns // 10**9}.{at_ns % 10**9:09}"


@contextlib.contextmanager
def _from_docker(path: str, follows: bool) -> Iterator[IO[bytes]]:
    if not is_reachable(DOCKER):
        raise OSError("Docker does not run")
    connection = http.client.HTTPConnection("docker")
    with contextlib.closing(connection):
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(None if follows else ANSWER_S)
        connection.sock.connect(DOCKER_SOCKET)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            if answer.status != http.client.OK:
                raise OSError(f"Docker has answered with status {answer.status}")
            yield cast("IO[bytes]", answer)
        except http.client.HTTPException as error:
            raise OSError(f"Docker's answer is incomplete: {error!r}") from None


@contextlib.contextmanager
def _from_podman(arguments: Sequence[str], follows: bool) -> Iterator[IO[bytes]]:
    command = [*([] if follows else ["timeout", str(ANSWER_S)]), PODMAN, *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        try:
            yield cast("IO[bytes]", process.stdout)
            if process.wait():
                raise OSError(f"podman {arguments[0]} has ended with status {process.returncode}")
        finally:
            process.kill()
