# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed status`: ask every host, and print the status or the map of the cluster."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NoReturn

import click

from ..inputs.exit_status import ExitStatus
from .cluster_status import cluster_status, status_lines
from .node_access import environment, require_root


def show_status(inventory: Path, as_json: bool) -> NoReturn:
    """Print the status of a cluster, and exit with 0 only if all its hosts are healthy."""
    status = cluster_status(_ask(inventory, "ask_status"))
    click.echo(status.model_dump_json(indent=2) if as_json else "\n".join(status_lines(status)))
    sys.exit(status.exit_status)


def show_map(inventory: Path, as_json: bool) -> NoReturn:
    """Print the map of a cluster, and exit with 0 only if all its nodes are on it."""
    answer = _ask(inventory, "ask_map")
    click.echo(json.dumps(answer["map"], indent=2) if as_json else "\n".join(answer["lines"]))
    sys.exit(ExitStatus.UNREACHABLE if answer["map"]["problems"] else 0)


def _ask(inventory: Path, playbook: str) -> Any:
    """Return what a playbook has written; exits if it has written nothing."""
    require_root(inventory)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "answers.json")
        variables = json.dumps({"testbed_answers_file": str(file)})
        quiet = {"ANSIBLE_STDOUT_CALLBACK": "foundation.testbed.quiet", "TESTBED_LOG": f"{folder}/log"}
        done = subprocess.run(
            ["ansible-playbook", "-i", str(inventory), "-e", variables, f"foundation.testbed.{playbook}"],
            env=environment(inventory) | quiet,
            stdout=subprocess.DEVNULL,
            check=False,
        )
        if not file.exists():
            sys.exit(done.returncode or ExitStatus.TESTBED_FAILED)
        return json.loads(file.read_bytes())
