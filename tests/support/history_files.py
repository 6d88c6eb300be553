# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Small histories of other tools, written to files and judged."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import History, read_any
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.options import parse_options
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.history import judge_history
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results


def edn(*events: str) -> str:
    """Return a history from events such as `0 invoke read nil` or `0 ok read 1, :time 5`."""
    lines = []
    for event in events:
        process, kind, f, value = event.split(maxsplit=3)
        lines.append(f"{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}")
    return "\n".join(lines)


def done(f: str, sent: Any, answer: Any = None, process: Any = 0, outcome: str = "ok") -> tuple[str, str]:
    """Return both events of an operation; by default the completion repeats the value."""
    return f"{process} invoke {f} {sent}", f"{process} {outcome} {f} {sent if answer is None else answer}"


def read(
    folder: Path, content: str | bytes, model: str = "", promise: str | None = None, **options: Any
) -> History:
    """Return the history of a file with this content."""
    path = folder / "history"
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return read_any(path, model, promise, parse_options(**options))


def judged(folder: Path, content: str | bytes, **options: Any) -> Results:
    """Return the results of a file with this content."""
    return judge_history("history", "run", read(folder, content, **options))
