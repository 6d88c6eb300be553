# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a further command in the container, with the user, folder and variables of its first process."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from pathlib import Path

from ..linux.files import read_json
from ..paths import AGENT
from .installed import CONFIG, CRUN


def exec_words(command: Sequence[str], variables: Mapping[str, str], file: Path, *options: str) -> list[str]:
    """Describe the process in a file, and return what starts it. crun's own `--env` drops all others."""
    own = read_json(CONFIG)["process"]
    environment = dict(each.partition("=")[::2] for each in own["env"]) | dict(variables)
    process = {**own, "args": command, "env": list(map("=".join, environment.items()))}
    file.write_text(json.dumps(process), encoding="utf-8")
    return [*CRUN, "exec", f"--process={file}", *options, "main"]


def enter_words(variables: Mapping[str, str]) -> list[str]:
    """Return the words that make the command after them run in the container. Pure."""
    return ["/usr/bin/python3", str(AGENT), "enter", json.dumps(variables)]


def main(variables: str, *command: str) -> None:
    """Become a command in the container; `variables` is a JSON object."""
    words = exec_words(command, json.loads(variables), Path(f"/proc/self/fd/{os.memfd_create('process', 0)}"))
    os.execv(words[0], words)
