# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A plugin for the user's pytest: it records how each test ends, and keeps tests on the cluster's nodes.

Pytest gets a copy of this file, so it imports nothing of the testbed. Its two files lie in the folder above.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

EVENTS = "tests.jsonl"
NODES = "nodes.json"


def _backend(item: Any) -> Any:
    """Return how testinfra reaches the host of a test; None if the test takes no host."""
    host = item.callspec.params.get("_testinfra_host") if hasattr(item, "callspec") else None
    return getattr(host, "backend", None)  # for an empty group, pytest passes a placeholder


def _name(item: Any) -> str:
    """Return a test's name without its host, and its file."""
    name = str(item.nodeid).partition("::")[2].replace("[NOTSET]", "")
    if backend := _backend(item):
        host = re.escape(backend.get_pytest_id())
        name = re.sub(rf"\[{host}\]$|(?<=\[){host}-|-{host}(?=[-\]])", "", name, count=1)
    return f"{name} in {_file(item)}"


def _file(item: Any) -> str:
    return os.path.relpath(str(item.path), str(item.config.invocation_params.dir))


def pytest_collection_modifyitems(items: list[Any]) -> None:
    """Skip the tests of the inventory's other hosts, such as observers."""
    nodes = json.loads(Path(__file__).parent.with_name(NODES).read_bytes())
    for item in items:
        backend = _backend(item)
        if backend and backend.NAME == "ansible" and backend.hostname not in (*nodes, "localhost"):
            item.add_marker(pytest.mark.skip(reason="the host is no node of the cluster"))


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item: Any, call: Any) -> Generator[None, Any, None]:
    """Record the end of a test, and of a setup or teardown that has not passed."""
    outcome = yield
    report = outcome.get_result()
    if report.passed and report.when != "call":
        return
    backend = _backend(item)
    case = {
        "name": _name(item),
        "host": backend.hostname if backend else "",
        "status": "skipped" if hasattr(report, "wasxfail") else report.outcome,
    }
    if report.failed and call.excinfo:
        lines = [entry.lineno + 1 for entry in call.excinfo.traceback if entry.path == item.path]
        where = f"at {_file(item)}:{lines[-1]}" if lines else f"in its {report.when}"
        case["place"] = f"{call.excinfo.typename} {where}"
    _record(case)


def pytest_collectreport(report: Any) -> None:
    """Record a file that skips itself, as for a missing library."""
    if report.skipped:
        _record({"name": report.nodeid, "status": "skipped"})


def _record(case: dict[str, str]) -> None:
    with Path(__file__).parent.with_name(EVENTS).open("a", encoding="utf-8") as file:
        file.write(json.dumps(case) + "\n")
