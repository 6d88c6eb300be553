# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run `docker compose config`, which needs no daemon."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import platform
import subprocess
import tempfile
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

STANDALONE = ("docker-compose",)
PROGRAMS = (("docker", "compose"), STANDALONE)
TIMEOUT_S = 60
UNSET = "unset-for-the-testbed"
ERRORS = (OSError, ValueError, yaml.YAMLError, subprocess.TimeoutExpired)


@dataclass(frozen=True)
class ComposeProgram:
    """Compose in a folder, with further variables; its methods raise one of `ERRORS`.

    A process keeps each answer for as long as the `contents` of the files are the same.
    """

    folder: Path
    variables: tuple[tuple[str, str], ...]
    contents: tuple[bytes, ...]

    def project(self, options: Sequence[str]) -> tuple[Any, str]:
        """Return the resolved project, and Compose's warnings."""
        output, warnings = _run(self, *options, "config", *["--format=json"] * (not is_first_version()))
        return unescaped(yaml.safe_load(output) if is_first_version() else json.loads(output)), warnings

    def profiles(self, options: Sequence[str]) -> list[str]:
        """Return all profiles of a project."""
        return sorted(_run(self, *options, "config", "--profiles")[0].split())

    def values(self, names: Iterable[str]) -> dict[str, str]:
        """Return those variables that are set in the environment or in `.env`, as Compose reads it."""
        return _values(self, *sorted(names))


@functools.cache
def _values(compose: ComposeProgram, *names: str) -> dict[str, str]:
    if not names:
        return {}
    service = {"image": "none", "environment": {name: f"${{{name}-{UNSET}}}" for name in names}}
    with tempfile.TemporaryDirectory() as folder:
        (file := Path(folder, "variables.yaml")).write_text(
            json.dumps({"services": {"one": service}}), "utf-8"
        )
        project, _ = compose.project([f"--file={file}", f"--project-directory={compose.folder}"])
    return {
        name: value for name, value in project["services"]["one"]["environment"].items() if value != UNSET
    }


@functools.cache
def _run(compose: ComposeProgram, *words: str) -> tuple[str, str]:
    done = subprocess.run(
        [*_program()[0], *words], cwd=compose.folder, env={**os.environ, **dict(compose.variables)},
        stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", timeout=TIMEOUT_S, check=False,
    )  # fmt: skip
    if done.returncode:
        reason = " ".join(line for line in done.stderr.splitlines() if "level=warning" not in line)
        raise ValueError(f"Compose{' 1, which lacks newer keys,' * is_first_version()} refuses it: {reason}")
    return done.stdout, done.stderr


def is_first_version() -> bool:
    """Whether this is Compose 1, which prints YAML, no project name, and the services of all profiles."""
    return _program()[1].startswith(b"1.")


def missing_compose() -> list[str]:
    """Return the package of Compose unless this machine has one that works."""
    try:
        _program()
    except ERRORS:
        return [_package()]
    return []


@functools.cache
def _program() -> tuple[Sequence[str], bytes]:
    """Return the command of Compose, and its version; raises OSError."""
    broken = ""
    for program in PROGRAMS:
        with contextlib.suppress(OSError):
            done = subprocess.run(
                [*program, "version", "--short"], capture_output=True, timeout=TIMEOUT_S, check=False
            )
            if done.returncode == 0:
                return program, done.stdout
            if program == STANDALONE:  # Docker's error only says that it has no such command
                last_line = done.stderr.decode(errors="replace").strip().rpartition("\n")[2]
                broken = f". The installed docker-compose fails: {last_line}"
    raise OSError(
        f"needs Docker Compose, but no daemon; run `apt-get install --no-install-recommends {_package()}`, "
        f"or give the output of `docker compose config --format json` as a .json file{broken}"
    )


def _package() -> str:
    """Return the package of Compose. Ubuntu's `docker-compose` is version 1, which fails on Python 3.12."""
    with contextlib.suppress(OSError):
        if "UBUNTU_CODENAME" in platform.freedesktop_os_release():
            return "docker-compose-v2"
    return "docker-compose"


def unescaped(value: Any) -> Any:
    """Return a copy in which `$$`, as Compose prints a dollar sign, is `$`."""
    if isinstance(value, dict):
        return {key: unescaped(each) for key, each in value.items()}
    if isinstance(value, list):
        return list(map(unescaped, value))
    return value.replace("$$", "$") if isinstance(value, str) else value
