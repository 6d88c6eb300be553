# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The tables of excuses, from the paragraph `Excuses: ...` in the docstring of each cause."""

from __future__ import annotations

from ...module_utils.fault import Fault, fault_class, fault_kinds
from ..judge.excuses import SOURCES
from .markdown import table


def excuse_tables() -> str:
    """Return a table of all causes, and one of what each fault type excuses on its nodes."""
    causes = [[_excuses(source), "; ".join(symptoms)] for source, symptoms in SOURCES.items()]
    faults = [
        [f"[`{kind}`](faults/{kind}.md)", _excuses(fault_class(kind))]
        for kind in fault_kinds()
        if _has_excuses(fault_class(kind))
    ]
    tables = [table(["excuse", "symptoms"], causes), table(["fault type", "excuses on its nodes"], faults)]
    return "\n\n".join(tables)


def _has_excuses(fault: type[Fault]) -> bool:
    return (fault.excuses_exit, fault.excuses_log_errors) != (Fault.excuses_exit, Fault.excuses_log_errors)


def _excuses(cause: object) -> str:
    """Return what a cause's docstring states; raises ValueError if it does not."""
    _, _, paragraph = (cause.__doc__ or "").partition("Excuses: ")
    if not paragraph:
        raise ValueError(f"{cause}: its docstring must end with a paragraph `Excuses: ...` for the manual")
    return " ".join(paragraph.split())
