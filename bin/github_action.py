# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps of action.yml: install, test, remove. It needs only the runner's own Python."""

from __future__ import annotations

import contextlib
import json
import os
import re
import secrets
import shlex
import signal
import subprocess
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
PROGRAMS = ROOT / ".venv/bin"
KEYS = ("artifact", "cache-key", "inventory", "run", "working-directory")
# Docker's firewall drops the packets between nodes. A search adds labs, so the rule is for all of them.
RULE = ("FORWARD", "-i", "tb-+", "-o", "tb-+", "-j", "ACCEPT")
CLUSTERS = "inventories/*/cluster.yml"
OF_THE_USER = ("HOME", "LOGNAME", "USER")
FOR_A_FORK = ("CI", "LANG", "GITHUB_EVENT_NAME", "GITHUB_STEP_SUMMARY", "ANSIBLE_CONFIG")
"""The only variables of the job that the code of a fork gets."""
LIST_MODULES = (
    "from ansible_collections.foundation.testbed.plugins.module_utils.containers import kernel_modules\n"
    "print(*kernel_modules.missing_here())"
)
BAD_INPUT, INTERRUPTED = 12, 130


@dataclass(frozen=True)
class Inputs:
    """The checked inputs of the action."""

    commands: list[list[str]]
    inventory: str
    project: Path
    cache_key: str = field(default="", repr=False)
    revision: str = ""
    """What `testbed diff` compares with, unless its command says that."""
    is_of_fork: bool = False

    @property
    def needs_own_lab(self) -> bool:
        """Whether any command uses the project's lab. A diff has its own."""
        return any(command[:2] != ["testbed", "diff"] for command in self.commands)


def with_event(inputs: Inputs, name: str, event: Mapping[str, Any]) -> Inputs:
    """Return the inputs for the event that has started the job; raises ValueError for an unsafe one.

    A repository's inventory plugins and vault scripts run as root, outside the twin's seal.
    """
    if name == "pull_request_target":
        raise ValueError("on: given pull_request_target, whose job has your secrets; allowed: pull_request")
    if request := event.get("pull_request"):
        head, base = ((request[end].get("repo") or {}).get("full_name") for end in ("head", "base"))
        if head != base and inputs.cache_key:
            raise ValueError("with.cache-key: given for a fork; allowed: no secret in the job of a fork")
        return replace(inputs, revision=request["base"]["sha"], is_of_fork=head != base)
    # The first push of a branch has only zeros there, and is compared with the main branch.
    before = event.get("before", "") if name == "push" else event.get("merge_group", {}).get("base_sha", "")
    is_reachable = before.strip("0") and not event.get("forced")
    return replace(inputs, revision=before) if is_reachable else inputs


def parse_commands(text: str) -> list[list[str]]:
    """Return the words of each line that is no comment; raises ValueError."""
    commands = []
    for line in (line for line in map(str.strip, text.split("\n")) if line and not line.startswith("#")):
        try:
            commands.append(shlex.split(line))
        except ValueError as error:
            raise ValueError(
                f"run: given {line!r}; allowed: a whole command on each line ({error})"
            ) from None
        if re.search(r"[|&;<>`$]|\s#", re.sub(r"""\\.|'[^']*'|"(\\.|[^"\\])*\"""", "_", line)):
            raise ValueError(f"run: given {line!r}; allowed: no shell syntax; quote it, or write sh -c '...'")
    if not commands:
        raise ValueError("run: is required but missing; allowed: commands such as `testbed search shop`")
    return commands


def parse_inputs(given: Mapping[str, str]) -> Inputs:
    """Check the inputs, as the runner rejects neither missing nor unknown ones; raises ValueError."""
    given = {key.lower(): value for key, value in given.items()}
    for key in sorted(set(given) - set(KEYS)):
        raise ValueError(f"{key}: unknown key; allowed: {', '.join(KEYS)}")
    commands, folder, inventory = (
        parse_commands(given.get("run", "")),
        given["working-directory"],
        given["inventory"],
    )
    project = Path(folder).resolve()
    if not (folder.isprintable() and project.is_dir() and (inventory or any(project.glob(CLUSTERS)))):
        raise ValueError(
            f"working-directory: given {folder!r}; allowed: a folder with inventories/NAME/cluster.yml, "
            "after actions/checkout"
        )
    if re.search(r'[":<>|*?\r\n\\/]', given["artifact"]):
        raise ValueError(
            f'artifact: given {given["artifact"]!r}; allowed: one line without " : < > | * ? \\ /'
        )
    return Inputs(commands, inventory, project, given.get("cache-key", ""))


def as_root(inputs: Inputs, *command: str) -> list[str]:
    """Return a command that runs as root, with the job's variables and its logins to registries."""
    variables = {
        "PATH": f"{PROGRAMS}:{os.environ['PATH']}",  # sudo replaces it
        "DOCKER_CONFIG": os.environ.get("DOCKER_CONFIG", str(Path.home() / ".docker")),
        **({"TESTBED_INVENTORY": inputs.inventory} if inputs.inventory else {}),
    }
    if inputs.revision:
        variables["TESTBED_REVISION"] = inputs.revision
    if inputs.cache_key:
        variables["TESTBED_CACHE"] = str(Path(os.environ["RUNNER_TEMP"], "testbed-base"))
    if inputs.is_of_fork:
        del variables["DOCKER_CONFIG"]
    # sudo-rs ignores --preserve-env without names.
    names = ",".join(name for name in os.environ if name.isidentifier() and name not in OF_THE_USER)
    sudo = ["sudo", "--non-interactive", f"--preserve-env={names}", "--set-home"] if os.geteuid() else []
    return [*sudo, "env", *(f"{name}={value}" for name, value in variables.items()), *command]


def run(inputs: Inputs, *command: str) -> None:
    """Run a command as root in the project's folder; raises CalledProcessError."""
    print("+", shlex.join(command), flush=True)
    with subprocess.Popen(as_root(inputs, *command), cwd=inputs.project, stdin=subprocess.DEVNULL) as process:
        try:
            process.wait()
        except KeyboardInterrupt:  # the runner signals only this process when it cancels a job
            process.send_signal(signal.SIGINT)
            process.wait()
            raise
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, command)


def forward_rules(inputs: Inputs) -> list[str]:
    """Return the firewall's rules for forwarded packets; none without iptables."""
    listing = as_root(inputs, "iptables", "-S", "FORWARD")
    return subprocess.run(listing, capture_output=True, text=True, check=False).stdout.splitlines()


def install(inputs: Inputs) -> None:
    """Install the system's packages, and the testbed with the tested versions of its libraries."""
    subprocess.run(["bash", ROOT / "bin/setup", "run"], check=True)
    subprocess.run([PROGRAMS / "pip", "install", "-qq", "--no-deps", ROOT], check=True)
    with Path(os.environ["GITHUB_OUTPUT"]).open("a", encoding="utf-8") as outputs:
        print(f"project={inputs.project}", file=outputs)


def test(inputs: Inputs) -> None:
    """Create the lab, and run the commands until one fails."""
    if "-P FORWARD DROP" in forward_rules(inputs):
        run(inputs, "iptables", "-I", *RULE)
    if any("runs_containers" in file.read_text("utf-8") for file in inputs.project.glob(CLUSTERS)):
        listing = subprocess.run(
            [PROGRAMS / "python", "-c", LIST_MODULES], stdout=subprocess.PIPE, check=True
        )
        if modules := listing.stdout.decode().split():
            run(inputs, "modprobe", "--all", *modules)
    if inputs.needs_own_lab:
        run(inputs, "testbed", "up")
    for command in inputs.commands:
        run(inputs, *command)


def remove(inputs: Inputs) -> None:
    """Remove the lab and its rule, and hand the results to the runner's user."""
    try:
        run(inputs, "testbed", "down")
    finally:
        if " ".join(["-A", *RULE]) in forward_rules(inputs):
            run(inputs, "iptables", "-D", *RULE)
        if results := [name for name in ("runs", "findings") if (inputs.project / name).exists()]:
            run(inputs, "chown", "-R", f"{os.getuid()}:{os.getgid()}", *results)


@contextlib.contextmanager
def plain_output() -> Iterator[None]:
    """Keep the runner from obeying workflow commands in the output, which repeats text from nodes."""
    token = secrets.token_hex(16)
    print(f"::stop-commands::{token}", flush=True)
    try:
        yield
    finally:
        print(f"\n::{token}::", flush=True)


@plain_output()
def main(step: str) -> int:
    """Take a step, and return its exit status."""
    workflow = os.environ.get("GITHUB_WORKFLOW_REF", "workflow").partition("@")[0]
    try:
        inputs = parse_inputs(json.loads(os.environ.pop("TESTBED_INPUTS")))
    except ValueError as error:
        print(f"{workflow}: with.{error}")
        return BAD_INPUT
    event_file = os.environ.get("GITHUB_EVENT_PATH")
    event = json.loads(Path(event_file).read_bytes()) if event_file else {}
    try:
        inputs = with_event(inputs, os.environ.get("GITHUB_EVENT_NAME", ""), event)
    except ValueError as error:
        print(f"{workflow}: {error}")
        return BAD_INPUT
    if inputs.cache_key:  # in the environment, as any user can read the arguments of a command
        os.environ["TESTBED_CACHE_KEY"] = inputs.cache_key
    if inputs.is_of_fork and step != "install":
        for name in set(os.environ) - {"PATH", *OF_THE_USER, *FOR_A_FORK}:
            del os.environ[name]
    try:
        {"install": install, "test": test, "remove": remove}[step](inputs)
    except subprocess.CalledProcessError as error:
        return error.returncode
    except KeyboardInterrupt:
        return INTERRUPTED
    return 0


if __name__ == "__main__":
    os.dup2(1, 2)  # the runner reads two streams in any order, and all output must precede the last token
    sys.exit(main(sys.argv[1]))
