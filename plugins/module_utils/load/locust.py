# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start Locust, which needs a fresh Python process and its own libraries, and import a locustfile in it."""

from __future__ import annotations

import importlib
import json
import subprocess
import sys
import traceback
from pathlib import Path
from types import ModuleType
from typing import Any

from ..paths import AGENT, LOCUST

GENERATOR = "ansible_collections.foundation.testbed.roles.observer.files.client_locust"
IMPORT_S = 120


def command(libraries: Path = LOCUST, collections: Path = AGENT) -> list[str]:
    """Return the command of a generator, without its arguments."""
    return ["env", f"PYTHONPATH={libraries}:{collections}", sys.executable, "-m", GENERATOR]


def import_locustfile(locustfile: dict[str, Any], folder: Path) -> ModuleType:
    """Write a locustfile and its modules into a folder, and import it; raises ImportError with one line."""
    if locustfile["module"] in sys.modules:
        raise ImportError("Python or Locust has a module of this name; rename the file")
    for name, text in locustfile["files"].items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    sys.path.insert(0, str(folder))
    try:
        return importlib.import_module(locustfile["module"])
    except (Exception, SystemExit) as error:  # the user's code
        frames = [
            each
            for each in traceback.extract_tb(error.__traceback__)
            if folder in Path(each.filename).parents
        ]
        place = "".join(f"{Path(each.filename).relative_to(folder)}:{each.lineno}: " for each in frames[-1:])
        raise ImportError(f"{place}{type(error).__name__}: {' '.join(str(error).split())}") from error


def import_problems(locustfile: dict[str, Any]) -> list[str]:
    """Return why a locustfile cannot be used on this host."""
    try:
        given = json.dumps(locustfile)
        subprocess.run(command(), input=given, capture_output=True, text=True, check=True, timeout=IMPORT_S)
        return []
    except subprocess.CalledProcessError as error:
        reason = error.stderr.strip().rpartition("\n")[2].removeprefix("ImportError: ")
    except subprocess.TimeoutExpired:
        reason = f"it takes longer than {IMPORT_S} s"
    return [f"workload.locustfile: {locustfile['module']}.py does not import: {reason}"]
