# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Merge a container's description with its image's defaults, by Docker's rules."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from pydantic import BaseModel, ConfigDict, ValidationError
from pydantic.alias_generators import to_pascal

from ...module_utils.oci.installed import Spec
from . import copies
from .service import Container, Process, signal_number
from .store import Image

HEALTH_S = {"interval": 30, "timeout": 30, "start_period": 0, "start_interval": 5}


class _OfImage(BaseModel):
    model_config = ConfigDict(alias_generator=to_pascal)


class _Health(_OfImage):
    """Times are in nanoseconds."""

    test: list[str] | None = None
    interval: int = 0
    timeout: int = 0
    start_period: int = 0
    start_interval: int = 0
    retries: int = 0


class _Defaults(_OfImage):
    entrypoint: list[str] | None = None
    cmd: list[str] | None = None
    env: list[str] | None = None
    shell: list[str] | None = None
    user: str | None = None
    working_dir: str | None = None
    stop_signal: str | None = None
    volumes: dict[str, Any] | None = None
    healthcheck: _Health | None = None


def merge(container: Container, image: Image, is_job: bool = False) -> Spec:
    """Return the part of a spec that is the same on any node; raises ValueError or OSError."""
    try:
        defaults = _Defaults.model_validate(image.config.get("config") or {})
    except ValidationError:
        raise ValueError("its configuration is not valid") from None
    inherited = {
        "environment": dict(each.partition("=")[::2] for each in defaults.env or ()),
        "user": defaults.user or "",
        "working_dir": defaults.working_dir or "/",
    }
    main = _process(container, inherited, _arguments(container, defaults))
    hooks = {f"hook{n:03}": _process(each, main, each.command) for n, each in enumerate(container.post_start)}
    test = [] if is_job else _health_command(container, defaults)
    policy, _colon, most = container.restart.partition(":")
    restart = policy.replace("unless-stopped", "always")  # no fault leaves a container stopped by hand
    limit = {"most_restarts": int(most)} if policy == "on-failure" and int(most or 0) else {}
    return {
        **main,
        **container.spec_part,
        "image": f"{container.image} {image.digest}",
        "image_id": image.id,
        "architecture": str(image.config.get("architecture")),
        "commands": hooks | ({"health": {"arguments": test}} if test else {}),
        "health": _health_times(container, defaults) if test else None,
        "group_add": container.group_add,
        "init": container.init,
        "is_job": is_job,
        "restart": "on-failure" if is_job and restart != "no" else restart,
        **limit,
        "stop_signal": container.stop_signal or signal_number(defaults.stop_signal or "TERM"),
        "stop_s": max(container.stop_grace_period, 0.01),
        "tmpfs": container.in_memory,
        "volumes": _volumes(container, defaults),
    }


def _arguments(container: Container, defaults: _Defaults) -> list[str]:
    """Return the command line; another entrypoint discards the image's command."""
    if container.entrypoint is not None:
        arguments = [
            *([] if container.entrypoint == [""] else container.entrypoint),
            *(container.command or ()),
        ]
    else:
        arguments = [*(defaults.entrypoint or ()), *(container.command or defaults.cmd or ())]
    if not arguments:
        raise ValueError("it has no command, and none is given")
    return arguments


def _process(own: Process, inherited: Spec, arguments: list[str] | None) -> Spec:
    environment = inherited["environment"] | own.environment
    return {
        "arguments": arguments,
        "environment": {name: value for name, value in environment.items() if value is not None},
        "user": own.user or inherited["user"],
        "working_dir": str(Path("/", own.working_dir or inherited["working_dir"])),
    }


def _health_command(container: Container, defaults: _Defaults) -> list[str]:
    kind, *words = container.healthcheck.test or (defaults.healthcheck or _Health()).test or ["NONE"]
    if container.healthcheck.disable or kind == "NONE":
        return []
    return words if kind == "CMD" else [*(defaults.shell or ("/bin/sh", "-c")), *words]


def _health_times(container: Container, defaults: _Defaults) -> dict[str, float]:
    own, theirs = container.healthcheck, defaults.healthcheck or _Health()
    times = {key: getattr(own, key) or getattr(theirs, key) / 1e9 or usual for key, usual in HEALTH_S.items()}
    return {**times, "retries": own.retries or theirs.retries or 3}


def _volumes(container: Container, defaults: _Defaults) -> list[Spec]:
    """Return the folders to create, each after its parents."""
    plain: Spec = {"copy": "", "empty": False, "read_only": False}
    volumes = {str(Path("/", path)): plain for path in defaults.volumes or ()}
    for each in container.volumes:
        volumes[each.target] = {
            "copy": copies.checksum(Path(each.source)) if each.type == "bind" else "",
            "empty": each.type == "bind" or each.volume.get("nocopy", False),
            "read_only": each.read_only,
        }
    return [{"target": path, **volumes[path]} for path in sorted(volumes)]
