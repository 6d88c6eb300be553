# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The agent of format 1, which was one file. Only that agent can read the records of its own faults."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

from ..paths import AGENT


def in_charge(agent: Path = AGENT) -> bool:
    """Whether this node has the agent of format 1, and no later one."""
    return agent.with_suffix(".pyz").exists() and not agent.exists()


def ask(verb: str, agent: Path = AGENT) -> Any:
    """Return the old agent's answer to `heal`, `to-heal` or `active`; raises RuntimeError."""
    command = [sys.executable, str(agent.with_suffix(".pyz")), verb]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"the agent of an earlier release failed: {done.stderr.strip()[-500:]}")
    return json.loads(done.stdout)
