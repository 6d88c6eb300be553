# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results as JUnit XML: a test case per criterion, check and fault; unknown is an error.

The document is valid in both common schemas: that of Jenkins, and that of Ant, which requires all attributes
and the output elements at the end.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Literal
from xml.etree import ElementTree

from ..records.results import JudgedSteadyState, Results, Verdict
from .words import condition

_NOT_XML = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")

Outcome = Verdict | Literal["skipped"]
Case = tuple[str, Outcome, str]
"""Name, verdict and reason."""


def junit_xml(results: Results, run: Mapping[str, Any]) -> str:
    """Return the JUnit document of one run as text; `run` is run.json, for its time and command."""
    properties = {"run": results.run, "seed": results.seed, "verdict": results.verdict}
    name, wall_s = results.scenario or "run", run.get("wall_s", 0.0)
    return document([suite(name, _cases(results), results.run, wall_s, properties, run.get("command", ""))])


def document(suites: Sequence[ElementTree.Element]) -> str:
    """Return a JUnit document as text."""
    root = ElementTree.Element("testsuites")
    for number, one in enumerate(suites):
        one.set("id", str(number))
        root.append(one)
    ElementTree.indent(root)
    return ElementTree.tostring(root, encoding="unicode", xml_declaration=True) + "\n"


def suite(
    name: str, cases: Sequence[Case], run: str, wall_s: float, properties: Mapping[str, Any], output: str
) -> ElementTree.Element:
    """Return a test suite. It has the time of the whole run; a case takes none of its own."""
    name, verdicts = _clean(name), [verdict for _, verdict, _ in cases]
    element = ElementTree.Element("testsuite", {
        "id": "0", "package": "foundation.testbed", "name": name, "hostname": "localhost",
        "timestamp": _timestamp(run), "time": f"{wall_s:.3f}", "tests": str(len(cases)),
        "failures": str(verdicts.count("fail")), "errors": str(verdicts.count("unknown")),
        "skipped": str(verdicts.count("skipped")),
    })  # fmt: skip
    listed = ElementTree.SubElement(element, "properties")
    for key, value in properties.items():
        ElementTree.SubElement(listed, "property", name=key, value=_clean(value))
    for title, verdict, reason in cases:
        case = ElementTree.SubElement(element, "testcase", classname=name, name=_clean(title), time="0.000")
        if verdict == "skipped":
            ElementTree.SubElement(case, "skipped")
        elif verdict != "pass":
            kind = "failure" if verdict == "fail" else "error"
            note = ElementTree.SubElement(case, kind, type=verdict, message=_clean(reason))
            note.text = _clean(reason)
    ElementTree.SubElement(element, "system-out").text = _clean(output)
    ElementTree.SubElement(element, "system-err")
    return element


def _cases(results: Results) -> list[Case]:
    """Return all cases; the case ``run`` has the reasons that belong to no other."""
    cases: list[Case] = [(f"criterion {one.name}", one.verdict, one.reason) for one in results.criteria]
    cases += [(f"check {one.name}", one.verdict, one.reason) for one in results.checks]
    cases += [
        (f"{one.rule}: {one.name}", "skipped" if one.result == "not seen" else one.verdict, one.reason)
        for one in results.named_checks
    ]
    cases += [(f"{one.server} on {one.node} comes back", one.verdict, one.reason) for one in results.down]
    cases += [(f"{one.server} on {one.node} keeps running", one.verdict, one.reason) for one in results.exits]
    cases += [(f"recovery: {one.kind}", one.verdict, one.reason) for one in results.not_recovered]
    cases += [(f"fault {one.id}", "pass" if one.proved else "unknown", one.reason) for one in results.faults]
    cases += [_steady("before", item, "unknown") for item in results.steady_state.before]
    missed: Verdict = "fail" if results.verdict == "fail" else "unknown"  # a starved machine may excuse it
    cases += [_steady("after", item, missed) for item in results.steady_state.after]
    reasons = [reason for _, _, reason in cases if reason]
    rest = [reason for reason in results.reasons if not any(own in reason for own in reasons)]
    return [*cases, ("run", "unknown" if rest else "pass", " ".join(rest))]


def _steady(phase: str, item: JudgedSteadyState, missed: Verdict) -> Case:
    verdicts: dict[bool | None, Verdict] = {True: "pass", False: missed, None: "unknown"}
    return f"steady state {phase}: {condition(item)}", verdicts[item.held], item.reason


def _timestamp(run: str) -> str:
    """Return when a run started, from its name, in the schemas' format: UTC without a zone."""
    try:
        return datetime.strptime(run[:16], "%Y%m%dT%H%M%SZ").isoformat()
    except ValueError:
        return "1970-01-01T00:00:00"


def _clean(value: Any) -> str:
    """Return text with the characters that XML cannot contain replaced."""
    return _NOT_XML.sub("\ufffd", str(value))
