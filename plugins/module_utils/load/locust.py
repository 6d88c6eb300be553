# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start Locust, which needs a fresh Python process and its own libraries."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

from ..paths import AGENT, LOCUST

GENERATOR = "ansible_collections.foundation.testbed.roles.observer.files.client_locust"
IMPORT_S = 120


def command(libraries: Path = LOCUST, collections: Path = AGENT) -> list[str]:
    """Return the command of a generator, without its arguments."""
    return ["env", f"PYTHONPATH={libraries}:{collections}", sys.executable, "-m", GENERATOR]


def import_problems(locustfile: dict[str, Any]) -> list[str]:
    """Return why a locustfile cannot be used on this host."""
    try:
        given = json.dumps(locustfile)
        subprocess.run(command(), input=given, capture_output=True, text=True, check=True, timeout=IMPORT_S)
        return []
    except subprocess.CalledProcessError as error:
        reason = error.stderr.strip().rpartition("\n")[2]
    except subprocess.TimeoutExpired:
        reason = f"it takes longer than {IMPORT_S} s"
    return [f"workload.locustfile: {locustfile['module']}.py does not import: {reason}"]
