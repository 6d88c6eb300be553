# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One container as a user describes it: a service of a Compose file, or `container` in `system.yml`."""

from __future__ import annotations

import json
import posixpath
import re
import shlex
import signal
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.values import parse_instant, quoted, text
from ..inputs.forms import allows, also_takes
from ..inputs.hand_written import HandWritten
from .limits import Limits


@allows("text")
@also_takes("number", "boolean")
def _text(value: Any) -> Any:
    return json.dumps(value) if isinstance(value, (bool, int, float)) else value


def _words(value: Any) -> Any:
    try:
        return shlex.split(value) if isinstance(value, str) else value
    except ValueError as error:
        raise Mistake(given=quoted(value), allowed=f"a command ({error})") from None


@allows("mapping or list", {"type": ["object", "array"]})
def _variables(value: Any) -> Any:
    if not isinstance(value, list):
        return value
    return {name: rest if sign else None for name, sign, rest in (str(each).partition("=") for each in value)}


def parse_target(value: Any) -> str:
    """Parse a path in a container at which something may be mounted; raises ValueError."""
    path: str = posixpath.normpath("/" + text(r"/[^\x00-\x1f]*", "an absolute path")(value).lstrip("/"))
    if path in ("/", "/etc/hosts", "/etc/resolv.conf") or re.match(r"/(proc|sys|dev(?!/shm$))(/|$)", path):
        raise Mistake(given=quoted(value), allowed="a path that the testbed does not provide itself")
    return path


@allows("name or number", {"type": ["string", "integer"]})
def signal_number(value: Any) -> int:
    """Parse a signal such as SIGINT, INT, RTMIN+3 or 2; raises ValueError."""
    name, _, offset = str(value).upper().removeprefix("SIG").partition("+")
    number = int(name) if name.isdecimal() else signal.Signals.__members__.get(f"SIG{name}", 0)
    if not 0 < number <= 64 or not re.fullmatch(r"\d?\d?", offset):
        raise Mistake(given=quoted(value), allowed="a signal such as SIGINT")
    return number + int(offset or 0)


def _test(value: Any) -> Any:
    is_marked = isinstance(value, list) and (value == ["NONE"] or value[:-1][:1] in (["CMD"], ["CMD-SHELL"]))
    if not (isinstance(value, str) or is_marked):
        raise Mistake(given=quoted(value), allowed="a shell command, [CMD, ...] or [CMD-SHELL, ...]")
    return value if is_marked else ["CMD-SHELL", value]


@allows("`no`, `always`, `unless-stopped` or `on-failure`")
@also_takes("boolean")
def _restart(value: Any) -> str:
    parse = text(r"no|always|unless-stopped|on-failure(:\d+)?", "no, always, unless-stopped, on-failure")
    return str(parse("no" if value is False else value))


HOST_NAME = r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}"
Text = Annotated[str, BeforeValidator(_text)]
# `| None` keeps HandWritten from taking a string for a list of one word.
Words = Annotated[list[Text] | None, BeforeValidator(_words)]
Variables = Annotated[dict[str, Text | None], BeforeValidator(_variables)]
Seconds = Annotated[float, BeforeValidator(parse_instant)]
HostName = Annotated[str, BeforeValidator(text(HOST_NAME, "a host name"))]
Reference = Annotated[str, BeforeValidator(text(r"\w[^\x00-\x1f]*", "an image, such as postgres:17"))]
Platform = Annotated[str, BeforeValidator(text(r"linux(/[\w-]+){0,2}", "a platform such as linux/amd64"))]


class HealthCheck(HandWritten):
    """A health check. What is zero or missing comes from the image, or else is Docker's default."""

    test: Annotated[list[Text] | None, BeforeValidator(_test)] = None
    """A shell command, `[CMD, ...]`, `[CMD-SHELL, ...]` or `[NONE]`.
    Default: the image's
    """
    interval: Seconds = 0
    """The time between two checks.
    Default: the image's, or Docker's
    """
    timeout: Seconds = 0
    """The time limit for a check.
    Default: the image's, or Docker's
    """
    start_period: Seconds = 0
    """The time after a start in which failures do not count.
    Default: the image's, or Docker's
    """
    start_interval: Seconds = 0
    """The time between two checks in that period.
    Default: the image's, or Docker's
    """
    retries: Annotated[int, Field(ge=0)] = 0
    """How many failures in a row make the container unhealthy.
    Default: the image's, or Docker's
    """
    disable: bool = False
    """Switches the image's health check off."""


class Volume(HandWritten):
    """A volume, a bind mount or a tmpfs, in Compose's long or short form."""

    type: Literal["volume", "bind", "tmpfs"]
    """A `volume` is a folder on the node's disk, a `bind` mount is a copy of your files, and a `tmpfs` is in
    memory.
    """
    target: Annotated[str, BeforeValidator(parse_target)]
    """The absolute path in the container."""
    source: str = ""
    """The name of the volume, or the path of your files.
    Required for `bind`
    """
    read_only: bool = False
    """Whether the container may only read it."""
    consistency: str = ""
    """Accepted as in Compose, and ignored."""
    bind: dict[Literal["create_host_path", "selinux"], Any] = Field(default={})
    """Compose's `create_host_path` and `selinux` are accepted, and ignored."""
    volume: dict[Literal["nocopy"], bool] = Field(default={})
    """With `{nocopy: true}`, the volume does not start with the image's files."""
    tmpfs: dict[Literal["size", "mode"], int | str] = Field(default={})
    """The `size` and the `mode` of a tmpfs."""

    @model_validator(mode="before")
    @classmethod
    @also_takes("string")
    def _from_short_form(cls, given: Any) -> Any:
        if not isinstance(given, str):
            return given
        source, target, *rest = given.split(":") if ":" in given else ("", given)
        modes = {mode for part in rest for mode in part.split(",")}
        if modes - {"ro", "rw", "z", "Z", "nocopy", "cached", "delegated", "consistent"}:
            raise Mistake(given=quoted(given), allowed="TARGET, SOURCE:TARGET or SOURCE:TARGET:ro")
        return {
            "type": "bind" if re.search(r"^[.~]|/", source) else "volume", "source": source, "target": target,
            "read_only": "ro" in modes, "volume": {"nocopy": "nocopy" in modes},
        }  # fmt: skip


class Process(HandWritten):
    """What the first process and a hook have in common."""

    command: Words = None
    """The program and its arguments, also as one line. It runs without a shell."""
    environment: Variables = Field(default={})
    """Its variables, also as a list of `NAME=VALUE`."""
    user: Text = ""
    """The user who runs it, as `USER` or `USER:GROUP`."""
    working_dir: str = ""
    """The folder in which it starts."""


class Container(Process, Limits):
    """The keys that mean the same with and without a Compose file."""

    image: Reference
    """The image, by its name or [its source](images.md#where-images-come-from)."""
    platform: Platform = "linux"
    """Which of the image's platforms to use."""
    pull_policy: Literal["missing", "if_not_present", "always", "never", "build"] = "missing"
    """`never` leaves out the registry, and `always` asks only the registry, at every run."""
    entrypoint: Words = None
    """Replaces the image's entrypoint."""
    group_add: list[Text] = Field(default=[])
    """Further groups of the user."""
    volumes: list[Volume] = Field(default=[])
    """The volumes and mounts. Each may be written as `TARGET`, `SOURCE:TARGET` or `SOURCE:TARGET:ro`."""
    tmpfs: list[str] | str = Field(default=[])
    """The folders that are kept in memory, each as `PATH` or `PATH:OPTIONS`."""
    healthcheck: HealthCheck = HealthCheck()
    """How to tell that the container works.
    Default: the image's
    """
    init: bool = False
    """Whether an init process forwards signals and reaps children."""
    restart: Annotated[str, BeforeValidator(_restart)] = "no"
    """When the container starts again after an exit. The end of a fault and a boot always start it."""
    post_start: list[Process] = Field(default=[])
    """Commands that run once after every reset, but not after a fault."""
    stop_signal: Annotated[int, BeforeValidator(signal_number)] = 0
    """The signal that stops the container.
    Default: the image's, or `SIGTERM`
    """
    stop_grace_period: Seconds = 10
    """The time between that signal and SIGKILL."""

    @model_validator(mode="after")
    def _mounts_fit(self) -> Container:
        for place, volume in enumerate(self.volumes):
            key = f"volumes[{place}]"
            given = quoted(volume.target)
            # A bind mount may lie below a tmpfs, but not in its place.
            path = volume.target if volume.type == "bind" else f"{volume.target}/"
            hiding = () if volume.type == "bind" else map("{}/".format, self.in_memory)
            if volume.type != "tmpfs" and (path in self.in_memory or path.startswith((*hiding, "/dev/"))):
                raise Mistake(key, given=given, allowed="a path outside of any tmpfs")
            if volume.type == "bind" and not volume.source:
                raise Mistake(key, given=f"{given} without a source", allowed="a bind mount with one")
        if not all(hook.command for hook in self.post_start):
            raise Mistake("post_start", given="a hook without a command", allowed="hooks with one")
        _ = self.in_memory
        return self

    @property
    def in_memory(self) -> dict[str, str]:
        """The mount options of each tmpfs, by path."""
        short = (
            each.partition(":") for each in ([self.tmpfs] if isinstance(self.tmpfs, str) else self.tmpfs)
        )
        mounts = {parse_target(path): options or "mode=1777" for path, _, options in short}
        for each in (each for each in self.volumes if each.type == "tmpfs"):
            mode, size = int(each.tmpfs.get("mode", 0o1777)), each.tmpfs.get("size", "50%")
            mounts[each.target] = f"mode={mode:o},size={size}" + ",ro" * each.read_only
        return mounts
