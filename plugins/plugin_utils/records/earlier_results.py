# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the result of a run when judging it again gives another verdict."""

from __future__ import annotations

import itertools
import json
import shutil
from pathlib import Path

from .results import NAME


def keep_earlier_result(folder: Path, verdict: str) -> None:
    """Copy a run's results and report to `*.earlier-N.*`, unless they have this verdict."""
    if stored_verdict(folder) in (None, verdict):
        return
    number = next(n for n in itertools.count(1) if not (folder / f"results.earlier-{n}.json").exists())
    for path in (folder / "report.html", folder / NAME):
        if path.exists():
            shutil.copyfile(path, path.with_suffix(f".earlier-{number}{path.suffix}"))


def stored_verdict(folder: Path) -> str | None:
    """Return the verdict of a run as it was last judged; None if it has none."""
    return _verdict(folder / NAME)


def earlier_verdicts(folder: Path) -> list[str]:
    """Return one sentence for each earlier result that was kept."""
    return [
        f"An earlier verdict was {_verdict(path)}; it is kept in {path.name}."
        for path in sorted(folder.glob("results.earlier-*.json"))
    ]


def _verdict(path: Path) -> str | None:
    """Return the verdict in a file of results; None if it has none."""
    try:
        verdict = json.loads(path.read_bytes())["verdict"]
    except OSError, ValueError, KeyError, TypeError, RecursionError:
        return None
    return verdict if verdict in ("pass", "fail", "unknown") else None
