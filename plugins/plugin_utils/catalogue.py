# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Generate the parts of docs/, schemas/, plugins/modules/ and meta/ that come from the code (`make docs`)."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Iterator
from functools import partial
from inspect import cleandoc
from pathlib import Path
from typing import Any

from ..module_utils.fault import Row, fault_class, fault_kinds
from ..module_utils.fault_variant import Variant
from ..module_utils.faults._switches import SWITCHES, why_not
from ..module_utils.workload import Workload, all_workloads
from .cluster.schema import cluster_schema
from .contracts.schema import contract_schema
from .fault_modules import fault_module, runtime
from .gallery.page import findings_page
from .judge.criteria import all_criteria
from .judge.rules import RULES, rule_name
from .pipeline.file import pipeline_schema
from .reference.commands_page import commands_page
from .reference.excuse_tables import excuse_tables
from .reference.key_tables import page_with_keys, written_pages
from .reference.markdown import table_line
from .scenario.schema import scenario_schema
from .system.system_schema import system_schema
from .system.systems import all_systems, read_system

ROOT = Path(__file__).resolve().parents[2]
BEGIN, END = "<!-- begin: written by make docs -->", "<!-- end -->"
PROVIDERS = ("container", "vm", "baremetal")


def catalogue() -> str:
    """Return a table of all faults, each with an example, its mechanism and its evidence (Markdown)."""
    return "\n".join(_faults())


def _faults() -> Iterator[str]:
    yield "| fault | example | mechanism | evidence |"
    yield "|---|---|---|---|"
    for kind in fault_kinds():
        yield f"| **[`{kind}`](faults/{kind}.md)** | | | |"
        for row in fault_class(kind).catalogue:
            details = ["" if text == "the same" else text for text in (row.mechanism, row.evidence)]
            yield table_line([_title(row), f"`{row.example}`", *details])


def _title(row: Row) -> str:
    return row.fault.split(": ", 1)[-1]


def _support(row: Row, provider: str) -> str:
    if provider in row.refused:
        return f"no: {row.refused[provider]}"
    return f"yes, with {row.needs[provider]}" if provider in row.needs else "yes"


def abilities() -> str:
    """Return a table of faults by provider, and a table of actions by power switch (Markdown)."""
    return "\n".join([*_matrix(), "", *_switches()])


def _matrix() -> Iterator[str]:
    yield "| type | fault | container | vm | bare metal |"
    yield "|---|---|---|---|---|"
    for kind in fault_kinds():
        by_support: dict[tuple[str, ...], list[str]] = {}
        for row in fault_class(kind).catalogue:
            support = tuple(_support(row, provider) for provider in PROVIDERS)
            by_support.setdefault(support, []).append(_title(row))
        for support, titles in by_support.items():
            faults = "all" if len(by_support) == 1 else "; ".join(titles)
            yield table_line([f"[`{kind}`](faults/{kind}.md)", faults, *support])


def _switches() -> Iterator[str]:
    actions = sorted({action for ability in SWITCHES.values() for action in ability.actions})
    yield f"| power switch | controlled by | {' | '.join(f'`{action}`' for action in actions)} |"
    yield "|---|---|" + "---|" * len(actions)
    for name, ability in SWITCHES.items():
        cells = ["no" if why_not(action, name) else "yes" for action in actions]
        yield f"| `{name}` | {ability.title} | {' | '.join(cells)} |"


def variants() -> str:
    """Return the table of what a search can draw."""
    rows = [
        _variant(kind, each)
        for kind in fault_kinds()
        for each in fault_class(kind).variants
        if not each.in_sweep
    ]
    head = ["variant", "type", "what happens", "shortest", "drawn by default"]
    return "\n".join(
        [
            table_line(head),
            "|" + "---|" * len(head),
            *map(table_line, sorted(rows, key=lambda row: not row[-1])),
        ]
    )


def _variant(kind: str, variant: Variant) -> list[str]:
    values = {key: " or ".join(str(level[key]) for level in variant.levels) for key in variant.levels[0]}
    words = variant.words.format(nodes="a node" if variant.count(5) == 1 else "nodes", **values)
    default = " ".join(["yes", *(f"on a {each}" for each in variant.providers)]) if variant.chance else ""
    return [f"`{variant.name}`", f"`{kind}`", words, f"{variant.shortest_s:g} s", default]


def criteria() -> str:
    """Return the table of all success criteria (Markdown)."""
    rows = ["| name | unit | bound | definition |", "|---|---|---|---|"]
    rows += [
        f"| `{item.name}` | {item.unit} | {item.comparison} | {item.definition} |"
        for item in all_criteria().values()
    ]
    return "\n".join(rows)


def planting_workloads() -> str:
    """Return the sentence that lists the workloads in whose histories violations can be planted."""
    names = [
        f"`{name}`"
        for name, workload in all_workloads().items()
        if workload._own_planter() or workload.serve is not Workload.serve
    ]
    return f"These workloads support it: {', '.join(names)}."


def rules() -> str:
    """Return the table of the judge's rules (Markdown)."""
    rows = [
        table_line([f"`{rule_name(rule)}`", cleandoc(rule.__doc__ or "").partition("\n")[0]])
        for rule in RULES
    ]
    return "\n".join(["| rule | what it demands |", "|---|---|", *rows])


def workloads() -> str:
    """Return a section for each workload: its systems, default mix, criteria and description (Markdown)."""
    return "\n\n".join(_workload(name, workload) for name, workload in all_workloads().items())


def _workload(name: str, workload: type[Workload]) -> str:
    systems = [system for system in all_systems() if name in read_system(system).workloads]
    mix = ", ".join(f"{f}: {share:g}" for f, share in workload.mix.items())
    checked = ", ".join(f"`{criterion}`" for criterion in workload.criteria)
    return "\n\n".join(
        [
            f"### `{name}`",
            f"For {', '.join(systems)}. Mix: `{{{mix}}}`. Checked by {checked}.",
            *_description(workload),
            *_promises(workload),
        ]
    )


def _promises(workload: type[Workload]) -> list[str]:
    """Return a table of the workload's promises, if it has a choice."""
    rows = [f"| `{name}` | {promise.about} |" for name, promise in workload.promises.items()]
    return ["\n".join(["| [promise](#promises) | meaning |", "|---|---|", *rows])] if rows else []


def _description(workload: type[Workload]) -> list[str]:
    """Return its docstring's paragraphs; operations are listed only if a user's client can implement them."""
    paragraphs = cleandoc(workload.__doc__ or "").split("\n\n")
    general = ".roles." not in workload.__module__
    return [paragraph for paragraph in paragraphs if general or not paragraph.startswith("- ")]


def _page(name: str, *tables: Callable[[], str]) -> str:
    """Return a page of docs/ with a table between each pair of markers; raises ValueError without them."""
    page, *parts = (ROOT / "docs" / name).read_text(encoding="utf-8").split(BEGIN)
    for table, part in zip(tables, parts, strict=True):
        _, after = part.split(END)
        page += f"{BEGIN}\n\n{table()}\n\n{END}{after}"
    return page


def _schema(schema: Callable[[], dict[str, Any]]) -> str:
    return json.dumps(schema(), indent=2, ensure_ascii=False) + "\n"


GENERATED: dict[str, Callable[[], str]] = {
    **{f"plugins/modules/{kind}.py": partial(fault_module, kind) for kind in fault_kinds()},
    **{f"docs/reference/{page}": partial(page_with_keys, page) for page in written_pages()},
    "meta/runtime.yml": runtime,
    "docs/reference/faults.md": partial(_page, "reference/faults.md", catalogue),
    "docs/reference/commands.md": partial(_page, "reference/commands.md", commands_page),
    "docs/findings.md": partial(_page, "findings.md", findings_page),
    "docs/reference/providers.md": partial(_page, "reference/providers.md", abilities),
    "docs/reference/search-reference.md": partial(_page, "reference/search-reference.md", variants),
    "docs/reference/criteria.md": partial(_page, "reference/criteria.md", criteria, planting_workloads),
    "docs/reference/rules.md": partial(_page, "reference/rules.md", rules, excuse_tables),
    "docs/reference/workloads.md": partial(_page, "reference/workloads.md", workloads),
    "schemas/scenario.schema.json": partial(_schema, scenario_schema),
    "schemas/cluster.schema.json": partial(_schema, cluster_schema),
    "schemas/system.schema.json": partial(_schema, system_schema),
    "schemas/contract.schema.json": partial(_schema, contract_schema),
    "schemas/pipeline.schema.json": partial(_schema, pipeline_schema),
}


def main() -> int:
    """Write every generated file."""
    for path, text in GENERATED.items():
        (ROOT / path).write_text(text(), encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
