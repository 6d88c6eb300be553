# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run playbooks and commands on a real lab, as a user does."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[2]
HERE = Path(__file__).resolve().parent
STATE_DIR = Path("/var/lib/foundation-testbed")
PLAYBOOK_TIMEOUT_S = 900
NODES = ("n1", "n2", "n3")


@dataclass
class Outcome:
    """Exit status and output of a playbook."""

    status: int
    output: str

    def changed(self) -> int:
        """Number of changes over all hosts, from the recap."""
        return sum(int(count) for count in re.findall(r"changed=(\d+)", self.output))


def wait_until(condition: Callable[[], Any], what: str, timeout_s: float = 60, every_s: float = 0.3) -> Any:
    """Wait for a condition, so that tests do not depend on the machine's speed; fail if it takes too long."""
    deadline = time.monotonic() + timeout_s
    while not (result := condition()):
        assert time.monotonic() < deadline, f"{what}: not within {timeout_s:g} s"
        time.sleep(every_s)
    return result


def sleep_until(wall_s: float) -> None:
    """Wait until a wall-clock time."""
    time.sleep(max(wall_s - time.time(), 0))


def measure_pace() -> int:
    """Return the factor (1 to 4) by which tests stretch their faults; it grows with the machine's load.

    tests/suite.py measures it before it starts its own load, which has a lower priority than the nodes.
    """
    if "TEST_PACE" in os.environ:
        return int(os.environ["TEST_PACE"])
    began_s, used_s = time.monotonic(), time.process_time()
    while time.process_time() < used_s + 0.1:
        pass
    return min(max(round((time.monotonic() - began_s) / 0.1), 1), 4)


def pace_of_runs() -> int:
    """Return the factor for whole runs: 2 at most, since nothing measures their duration."""
    return min(measure_pace(), 2)


@dataclass(frozen=True)
class Timeline:
    """Converts offsets written in a test to wall-clock times, stretched to this machine's pace."""

    start_s: float
    pace: int = 1

    def at(self, offset_s: float) -> float:
        """Return the wall-clock time of an offset."""
        return self.start_s + offset_s * self.pace

    def wait_for(self, offset_s: float) -> None:
        """Wait until an offset."""
        sleep_until(self.at(offset_s))


def paced(scenario: dict[str, Any], pace: int) -> dict[str, Any]:
    """Return a scenario with all times multiplied by `pace`."""

    def longer(given: dict[str, Any]) -> dict[str, Any]:
        times = {key: given[key] for key in ("duration", "at", "for", "within") if key in given}
        return {**given, **{key: f"{int(value.rstrip('s')) * pace}s" for key, value in times.items()}}

    return {**longer(scenario), "conditions": [longer(each) for each in scenario.get("conditions", [])]}


class Lab:
    """One testbed on this machine."""

    def __init__(self, inventory: Path, runs_dir: Path):
        self.inventory, self.runs_dir = inventory, runs_dir

    @property
    def testbed_id(self) -> str:
        """The testbed id, which is part of every name in this lab."""
        file = self.inventory / "cluster.yml" if self.inventory.is_dir() else self.inventory
        return str(yaml.safe_load(file.read_text(encoding="utf-8"))["testbed_id"])

    def command(self, name: str | Path, *arguments: str) -> list[str]:
        """Return the command line for a playbook: the name of a project playbook, or a file."""
        return [
            "ansible-playbook",
            "-i",
            str(self.inventory),
            f"playbooks/{name}.yml" if isinstance(name, str) else str(name),
            "-e",
            f"testbed_runs_dir={self.runs_dir}",
            *arguments,
        ]

    def playbook(self, name: str | Path, *arguments: str, env: dict[str, str] | None = None) -> Outcome:
        """Run a playbook to its end; `env` is added to the environment."""
        done = subprocess.run(
            self.command(name, *arguments),
            cwd=ROOT,
            text=True,
            timeout=PLAYBOOK_TIMEOUT_S,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            stdin=subprocess.DEVNULL,
            check=False,
            env={**os.environ, **(env or {})},
        )
        return Outcome(done.returncode, done.stdout)

    def run(self, scenario: str, **options: Any) -> Outcome:
        """Run one of the tests' own scenarios at this machine's pace, with further scenario `options`."""
        return self.playbook("run", "-e", f"scenario={self._paced(scenario, pace_of_runs(), **options)}")

    def _paced(self, scenario: str, pace: int, **options: Any) -> Path:
        written = yaml.safe_load((HERE / "scenarios" / f"{scenario}.yml").read_text(encoding="utf-8"))
        written["options"] = {**written.get("options", {}), **options}
        file = self.runs_dir.with_name(f"{scenario}.yml")
        file.write_text(yaml.safe_dump(paced(written, pace)), encoding="utf-8")
        return file

    def begin(self, scenario: str) -> Controller:
        """Start a run in the background at this machine's pace; return once the nodes are armed."""
        before, pace = set(self.runs_dir.glob("2*")), pace_of_runs()
        process = subprocess.Popen(
            self.command("run", "-e", f"scenario={self._paced(scenario, pace)}"),
            cwd=ROOT,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )

        def armed() -> Path | None:
            for folder in set(self.runs_dir.glob("2*")) - before:
                if (folder / "run.json").exists() and "armed_at_ns" in record(folder):
                    return folder
            assert process.poll() is None, process.stdout.read() if process.stdout else ""
            return None

        folder = wait_until(armed, "all nodes armed", 120)
        return Controller(process, folder, Timeline(record(folder)["start_wall_ns"] / 1e9, pace))

    def tasks(self, node: str, tasks: list[tuple[str, dict[str, Any]]]) -> list[dict[str, Any]]:
        """Run several modules on one host and return their results, failed or not."""
        steps: list[dict[str, Any]] = [
            {f"foundation.testbed.{module}": arguments, "register": f"answer{number}", "ignore_errors": True}
            for number, (module, arguments) in enumerate(tasks)
        ]
        answers = self.runs_dir.with_name("answers.json")
        answer = ", ".join(f"answer{number}" for number in range(len(tasks)))
        copy = {"content": f"{{{{ [{answer}] | to_json }}}}", "dest": str(answers)}
        steps.append({"ansible.builtin.copy": copy, "delegate_to": "localhost"})
        playbook = self.runs_dir.with_name("tasks.yml")
        play = {"hosts": node, "gather_facts": False, "tasks": steps}
        playbook.write_text(yaml.safe_dump([play]), encoding="utf-8")
        outcome = self.playbook(playbook)
        assert outcome.status == 0, outcome.output[-4000:]
        return list(json.loads(answers.read_text(encoding="utf-8")))

    def ssh_command(self, node: str, command: str) -> list[str]:
        """Return the command line that runs a shell command on a node, over ssh with the lab's own key."""
        variables = self.variables(node)
        options = " ".join(variables.get(f"ansible_ssh_{kind}_args", "") for kind in ("common", "extra"))
        key, login = variables["ansible_ssh_private_key_file"], f"root@{variables['ansible_host']}"
        return ["ssh", "-i", key, *shlex.split(options), "-o", "BatchMode=yes", login, command]

    def on(
        self, node: str, command: str, check: bool = True, stdin: str | None = None, timeout_s: float = 60
    ) -> str:
        """Run a shell command on a node, and return its standard output."""
        done = subprocess.run(
            self.ssh_command(node, command),
            errors="replace",
            input=stdin or "",
            capture_output=True,
            check=False,
            timeout=timeout_s,
        )
        assert done.returncode == 0 or not check, f"{node}: {command}: {done.stderr}"
        return done.stdout

    def variables(self, node: str) -> dict[str, Any]:
        """Return a host's inventory variables."""
        if self.inventory not in _HOSTS:
            command = ["ansible-inventory", "-i", str(self.inventory), "--list"]
            done = subprocess.run(command, cwd=ROOT, text=True, check=True, capture_output=True)
            _HOSTS[self.inventory] = json.loads(done.stdout)["_meta"]["hostvars"]
        return _HOSTS[self.inventory][node]

    def tables(self, node: str) -> list[str]:
        """Return the testbed's nftables tables on a node."""
        return re.findall(r"table inet (foundation_testbed_\w+)", self.on(node, "nft list tables"))

    def newest(self) -> Path:
        """Return the folder of the newest run."""
        return (self.runs_dir / "latest").resolve()


_HOSTS: dict[Path, dict[str, dict[str, Any]]] = {}


@dataclass(frozen=True)
class Controller:
    """A run in the background."""

    process: subprocess.Popen[str]
    folder: Path
    timeline: Timeline

    def wait_for(self, offset_s: float) -> None:
        """Wait until an offset from the start."""
        self.timeline.wait_for(offset_s)

    def kill(self) -> None:
        """Send SIGKILL to the controller and everything it started."""
        kill_tree(self.process)

    def finish(self) -> Outcome:
        """Wait for the run to end."""
        output, _ = self.process.communicate(timeout=PLAYBOOK_TIMEOUT_S)
        return Outcome(self.process.returncode, output)


def kill_tree(process: subprocess.Popen[str]) -> None:
    """Send SIGKILL to a process and all its descendants, which Ansible puts into sessions of their own."""
    rows = subprocess.run(
        ["ps", "-eo", "pid=,ppid="], text=True, capture_output=True, check=True
    ).stdout.split()
    parents = dict(zip(map(int, rows[::2]), map(int, rows[1::2]), strict=True))
    doomed = [process.pid]  # first, so that it cannot react to the death of the others
    while more := [pid for pid, parent in parents.items() if parent in doomed and pid not in doomed]:
        doomed += more
    for pid in doomed:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    process.wait(timeout=30)


def ad_hoc(lab, node, module, arguments, *more):
    """Run a module ad hoc on one host and return its result."""
    named = ["-m", f"foundation.testbed.{module}", "-a", arguments]
    done = subprocess.run(
        ["ansible", node, "-i", str(lab.inventory), *named, *more],
        cwd=ROOT, text=True, capture_output=True, check=False, timeout=120,
        env={**os.environ, "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"},
    )  # fmt: skip
    # On failure, an error message comes before the JSON.
    return json.loads(done.stdout.partition("=> ")[2])


def record(folder: Path, name: str = "run.json") -> dict[str, Any]:
    """Read a JSON record of a run."""
    return json.loads((folder / name).read_text(encoding="utf-8"))


def traces_on_machine(testbed_id: str = "") -> dict[str, list[str]]:
    """List everything that one lab, or any lab, could leave on this machine, from mounts to processes."""
    processes = subprocess.run(
        ["ps", "-eo", "args"], text=True, capture_output=True, check=True
    ).stdout.splitlines()
    rules = (
        subprocess.run(
            ["nft", "--stateless", "list", "ruleset"], text=True, capture_output=True, check=False
        ).stdout
        if shutil.which("nft")
        else ""
    )
    result = {
        "mounts": sorted(Path("/proc/mounts").read_text(encoding="utf-8").splitlines()),
        "loops": sorted(
            path.read_text().strip() for path in Path("/sys/block").glob("loop*/loop/backing_file")
        ),
        "links": sorted(path.name for path in Path("/sys/class/net").iterdir()),
        "namespaces": sorted(path.name for path in Path("/run/netns").glob("*")),
        "cgroups": sorted(  # unlike rglob, os.walk skips a group that has just been removed
            folder for folder, _, _ in os.walk("/sys/fs/cgroup") if "foundation-testbed" in Path(folder).name
        ),
        "processes": sorted(line for line in processes if "nspawn" in line and "defunct" not in line),
        "nft": rules.splitlines(),
        "nspawn": sorted(
            str(path)
            for path in Path("/run/systemd/nspawn").rglob("*")
            if "tb-" in path.name or path.parent.name == "locks"
        ),
        "files": sorted(str(path) for path in (STATE_DIR / "labs").glob(f"{testbed_id}*/*")),
        "secrets": sorted(str(path) for path in Path("/run/foundation-testbed-twins").glob("*")),
        "locks": sorted(path.name for path in STATE_DIR.glob("*.lock")),
    }
    # systemd-nspawn truncates the names of links
    marks = (testbed_id, f"vb-tb-{testbed_id[:5]}")
    return {
        what: [line for line in lines if any(mark in line for mark in marks)]
        for what, lines in result.items()
    }


def left_on_machine(before: dict[str, list[str]], testbed_id: str = "") -> list[str]:
    """Return what is new on this machine, after init has had time to reap killed processes."""
    left: list[str] = []

    def nothing() -> bool:
        now = traces_on_machine(testbed_id)
        left[:] = [
            f"{what}: {line}" for what, lines in now.items() for line in lines if line not in before[what]
        ]
        return not left

    with contextlib.suppress(AssertionError):
        wait_until(nothing, "the machine as it was before")
    return left


def running_labs() -> set[str]:
    """Return the testbed ids of the labs on this machine."""
    return {path.name for path in (STATE_DIR / "labs").glob("*")}


@contextlib.contextmanager
def nothing_left_of(lab: Lab) -> Iterator[None]:
    """Remove a lab before and after, and fail if anything of it is left; other labs are ignored."""
    if lab.testbed_id in running_labs():
        lab.playbook("destroy")
    before = traces_on_machine(lab.testbed_id)
    try:
        yield
    finally:
        outcome = lab.playbook("destroy")
    assert outcome.status == 0, outcome.output[-4000:]
    assert left_on_machine(before, lab.testbed_id) == []


def own_inventory(inventory: Path, number: int, folder: Path) -> Path:
    """Write a copy of the lab with its own name, bridge and subnet, so that both can run at once."""
    cluster = yaml.safe_load((inventory / "cluster.yml").read_text(encoding="utf-8"))
    cluster["testbed_id"] = f"{'abcdefgh'[number]}{cluster['testbed_id']}"
    cluster["subnet"] = cluster["subnet"].replace("10.77.", f"10.{78 + number}.")
    shutil.copytree(inventory, folder, dirs_exist_ok=True)
    (folder / "cluster.yml").write_text(yaml.safe_dump(cluster), encoding="utf-8")
    return folder


@contextlib.contextmanager
def deployed(lab: Lab) -> Iterator[Lab]:
    """Provision and deploy a lab, and always remove it afterwards."""
    with nothing_left_of(lab):
        for playbook in ("provision", "deploy", "verify"):
            outcome = lab.playbook(playbook)
            assert outcome.status == 0, outcome.output[-4000:]
        yield lab
