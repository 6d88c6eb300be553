# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let Docker Compose resolve a file: its variables, anchors, overrides and `env_file`."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from ..inputs.printable import printable
from ..inputs.source_file import read_source
from ..inputs.validation import InputError

PROGRAMS = (("docker", "compose"), ("docker-compose",))
LARGEST_FILE, TIMEOUT_S = 2**20, 60


def with_override(file: Path) -> list[Path]:
    """Return a file of a default name with its override file, which Compose adds too."""
    beside = (file.with_name(f"{file.stem}.override.{suffix}") for suffix in ("yml", "yaml"))
    is_default = re.fullmatch(r"(docker-)?compose\.ya?ml", file.name)
    return [file, *[path for path in beside if is_default and path.is_file()][:1]]


def resolve(
    files: Sequence[Path], profiles: Sequence[str], variables: Mapping[str, str]
) -> tuple[Any, list[str]]:
    """Return the resolved project, and the variables that it lacked; raises InputError."""
    for path in files:
        if not path.is_file() or path.stat().st_size > LARGEST_FILE:
            raise InputError([f"{os.path.relpath(path)}: is no file of at most 1 MiB"])
    if is_resolved(files):
        return _unescaped(read_source(files[0])[0]), []
    options = (*(f"--file={path}" for path in files), *(f"--profile={name}" for name in profiles))
    try:
        project, complaints = _config(options, tuple(variables.items()), *map(Path.read_bytes, files))
    except (OSError, ValueError, yaml.YAMLError, subprocess.TimeoutExpired) as error:
        raise InputError([f"{os.path.relpath(files[0])}: {printable(error, 600)}"]) from None
    project = _unescaped(project)
    for name, service in list((project.get("services") or {}).items()):  # Compose 1 prints all profiles
        if service.get("profiles") and not set(service["profiles"]) & set(profiles):
            del project["services"][name]
    return project, sorted(set(re.findall(r"(\w+)\W* variable is not set", complaints)))


def is_resolved(files: Sequence[Path]) -> bool:
    """Whether the user has given the output of `docker compose config --format json`."""
    return [path.suffix for path in files] == [".json"]


@functools.cache
def _config(
    options: Sequence[str], variables: Sequence[tuple[str, str]], *_contents: bytes
) -> tuple[Any, str]:
    program, has_json = _program()
    done = subprocess.run(
        [*program, *options, "config", *["--format=json"] * has_json], env={**os.environ, **dict(variables)},
        stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=TIMEOUT_S, check=False,
    )  # fmt: skip
    if done.returncode:
        reason = " ".join(line for line in done.stderr.splitlines() if "level=warning" not in line)
        raise ValueError(f"Compose{'' if has_json else ' 1, which lacks newer keys,'} refuses it: {reason}")
    return json.loads(done.stdout) if has_json else yaml.safe_load(done.stdout), done.stderr


def _program() -> tuple[Sequence[str], bool]:
    """Return the command of Compose, and whether it can print JSON; raises OSError."""
    for program in PROGRAMS:
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            version = subprocess.check_output(
                [*program, "version", "--short"], stderr=subprocess.DEVNULL, timeout=TIMEOUT_S
            )
            return program, not version.startswith(b"1.")
    raise OSError(
        "needs Docker Compose, but no daemon; run `apt-get install --no-install-recommends docker-compose`, "
        "or give the output of `docker compose config --format json` as a .json file"
    )


def _unescaped(value: Any) -> Any:
    """Return a copy in which `$$`, as Compose prints a dollar sign, is `$`."""
    if isinstance(value, dict):
        return {key: _unescaped(each) for key, each in value.items()}
    if isinstance(value, list):
        return list(map(_unescaped, value))
    return value.replace("$$", "$") if isinstance(value, str) else value
