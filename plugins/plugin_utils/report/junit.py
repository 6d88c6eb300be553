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

from ..records.judgement import Doubt, Judgement, gravest
from ..records.results import Results, Verdict

_NOT_XML = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")

Outcome = Verdict | Literal["skipped"]
Case = tuple[str, Outcome, str]
"""Name, verdict and reason."""


def junit_xml(results: Results, run: Mapping[str, Any]) -> str:
    """Return the JUnit document of one run as text; `run` is run.json, for its time and command."""
    properties = {"run": results.run, "seed": results.seed, "verdict": results.verdict}
    name, wall_s = results.scenario or "run", run.get("wall_s", 0.0)
    output = "\n".join(filter(None, [run.get("command", ""), *results.notes]))
    return document([suite(name, _cases(results), results.run, wall_s, properties, output)])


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
            ElementTree.SubElement(case, "skipped").text = _clean(reason)
        elif verdict != "pass":
            kind = "failure" if verdict == "fail" else "error"
            note = ElementTree.SubElement(case, kind, type=verdict, message=_clean(reason))
            note.text = _clean(reason)
    ElementTree.SubElement(element, "system-out").text = _clean(output)
    ElementTree.SubElement(element, "system-err")
    return element


def _cases(results: Results) -> list[Case]:
    """Return a case for each judgement with a title; the case `run` has the reasons of the others."""
    cases = [_case(judgement) for judgement in results.judgements if judgement.title]
    others = [judgement for judgement in results.judgements if not judgement.title]
    reasons = dict.fromkeys(judgement.reason for judgement in others if judgement.verdict != "pass")
    return [*cases, ("run", gravest(judgement.verdict for judgement in others), " ".join(reasons))]


def _case(judgement: Judgement) -> Case:
    is_skipped = judgement.verdict == "pass" and judgement.doubt == Doubt.NOT_CHECKED
    return judgement.title, "skipped" if is_skipped else judgement.verdict, judgement.reason


def _timestamp(run: str) -> str:
    """Return when a run started, from its name, in the schemas' format: UTC without a zone."""
    try:
        return datetime.strptime(run[:16], "%Y%m%dT%H%M%SZ").isoformat()
    except ValueError:
        return "1970-01-01T00:00:00"


def _clean(value: Any) -> str:
    """Return text with the characters that XML cannot contain replaced."""
    return _NOT_XML.sub("\ufffd", str(value))
