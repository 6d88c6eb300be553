# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A callback plugin for the user's Ansible: it records what each task looks after.

That Ansible gets this file's text, so it imports nothing of the testbed, and works with old versions.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.playbook.handler import Handler
from ansible.plugins.callback import CallbackBase

FILE = "origins.jsonl"
COPYING_MODULES = ("template", "copy", "assemble")
FILE_MODULES = (*COPYING_MODULES, "file", "lineinfile", "blockinfile", "replace", "ini_file", "get_url")
PACKAGE_MODULES = ("apt", "dnf", "dnf5", "yum", "package")
UNIT_MODULES = ("systemd", "systemd_service", "service", "sysvinit")
CONTAINER_MODULES = ("docker_container", "podman_container")
COMPOSE_MODULES = ("docker_compose", "docker_compose_v2")
RUNS_CONTAINER = re.compile(
    r"\b(?:docker|podman) (?:container )?(?:run|create) [^;&|]*?--name[= ]['\"]?([\w.-]+)"
)
STARTS_PROJECT = re.compile(r"\b(?:docker|podman)[- ]compose (?:[^;&|]* )?up\b")
CALLS_ACME_CLIENT = re.compile(r"(?:^|[\s/])(certbot|dehydrated|lego|acme\.sh|acme-tiny)(\s[^;&|\n]*)")
NAMES_DOMAINS = re.compile(r"\s(?:-d|--domains?|--cert-name)[= ]\s*['\"]?([\w.*,-]+)")
FIREWALL_MODULES = ("iptables", "iptables_state", "ufw", "firewalld")
CHANGES_FIREWALL = re.compile(
    r"(?:^|[\s/])(iptables(?= .*-[AIP] )|iptables-restore|nft(?= (?:-f|add|insert) ))"
)
TRUE_WORDS = ("true", "yes", "on", "y", "t", "1")


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Appends a line to `FILE`, in the folder above this plugin's, for each thing that a task looks after.

    A task counts even if it has changed nothing. A handler does not, as it runs only after a change, and
    neither does a task with `no_log`. Only names are recorded, never content.
    """

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation_testbed_origin_events"
    CALLBACK_NEEDS_ENABLED = False
    CALLBACK_NEEDS_WHITELIST = False

    def v2_runner_on_ok(self, result: Any) -> None:
        """Record a task without a loop."""
        if not result._task.loop:
            _record(result)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        """Record one item of a loop."""
        _record(result)


def _record(result: Any) -> None:
    task = result._task
    values = result.result if hasattr(result, "result") else result._result  # public since Ansible 2.19
    if isinstance(task, Handler) or task.no_log is True or "censored" in values or task.check_mode:
        return
    module = task.action.rpartition(".")[2]
    shared = {
        "host": str(task.delegate_to or result._host.get_name()),
        "place": task.get_path() or "",
        "source": _source(task) if module in COPYING_MODULES else "",
    }
    with Path(__file__).parent.with_name(FILE).open("a", encoding="utf-8", errors="replace") as file:
        for verb, name in _effects(module, task.args, values):
            file.write(json.dumps({**shared, "verb": verb, "name": name}, ensure_ascii=False) + "\n")


def _effects(
    module: str, arguments: Mapping[str, Any], values: Mapping[str, Any]
) -> Iterator[tuple[str, str]]:
    """Yield a verb and a name for each thing that a task has done."""
    state = arguments.get("state")
    if state in ("absent", "removed"):
        return
    if module in FILE_MODULES:
        path = _first(values, "dest", "path") or _first(arguments, "dest", "path", "destfile", "name")
        if path:
            yield "created" if state == "directory" else "wrote", str(path)
    elif module in PACKAGE_MODULES:
        packages = _first(arguments, "name", "pkg", "package") or []
        for package in packages.split(",") if isinstance(packages, str) else packages:
            if "/" not in str(package):  # an address may have a password
                yield "installed", str(package).strip()
    elif module in UNIT_MODULES:
        unit = _first(arguments, "name", "unit", "service")
        if unit and state in ("started", "restarted", "reloaded"):
            yield "started", str(unit)
        if unit and arguments.get("enabled") is not None:
            yield "enabled" if str(arguments["enabled"]).lower() in TRUE_WORDS else "disabled", str(unit)
    elif module == "cron" and arguments.get("name"):
        yield "scheduled", str(arguments["name"])
    elif module in CONTAINER_MODULES and arguments.get("name"):
        yield "defined", str(arguments["name"])
    elif module in COMPOSE_MODULES and (folder := arguments.get("project_src")):
        yield "composed", str(folder)
    elif module in FIREWALL_MODULES:
        yield "filtered", module
    elif module in ("command", "shell"):
        command = values.get("cmd") or ""
        line = command if isinstance(command, str) else " ".join(map(str, command))
        yield from (("ran", name) for name in RUNS_CONTAINER.findall(line))
        yield from _client_calls(line)
        yield from (("filtered", program) for program in CHANGES_FIREWALL.findall(line)[:1])
        if STARTS_PROJECT.search(line) and arguments.get("chdir"):
            yield "composed", str(arguments["chdir"])


def _client_calls(line: str) -> Iterator[tuple[str, str]]:
    """Yield the domains for which a command calls a client of ACME, or else the client."""
    calls = CALLS_ACME_CLIENT.findall(line.replace("\\\n", " "))
    lists = [names for _client, options in calls for names in NAMES_DOMAINS.findall(options)]
    yield from (("ordered", name.lower()) for names in lists for name in names.split(",") if name)
    if calls and not lists:
        yield "called", calls[0][0]


def _first(values: Mapping[str, Any], *keys: str) -> Any:
    return next((values[key] for key in keys if values.get(key)), None)


def _source(task: Any) -> str:
    """Return the template or the file that a task has copied from the controller; empty if there is none."""
    name = task.args.get("src")
    if not isinstance(name, str) or task.args.get("remote_src"):
        return ""
    inner = "templates" if task.action.endswith("template") else "files"
    places = (Path(folder, part, name) for folder in task.get_search_path() for part in (inner, ""))
    return next((str(place) for place in places if place.exists()), "")
