# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reduce a container's `ulimits` and `cap_add` to what this node has itself."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

from .installed import Spec
from .runtime_config import MORE_CAPABILITIES

UNLIMITED = 2**64 - 1


def granted(spec: Spec) -> tuple[Spec, list[str]]:
    """Return the spec that this node can run, and what that lacks."""
    ulimits, shortfalls = {}, []
    for name, given in spec.get("ulimits", {}).items():
        soft, hard = (each & UNLIMITED for each in given)
        most = _most(name, hard)
        ulimits[name] = [min(soft, most), most]
        shortfalls += [f"ulimits.{name} is {most}"] * (most < hard)
    added = [name for name in spec.get("cap_add", ()) if _has_capability(name)]
    shortfalls += [f"cap_add lacks {name}" for name in spec.get("cap_add", ()) if name not in added]
    return {**spec, "ulimits": ulimits, "cap_add": added}, shortfalls


def _most(name: str, wanted: int) -> int:
    """Return a hard limit if a process can get it, and else the one that it has."""
    if not subprocess.call(["prlimit", f"--{name}={wanted}", "true"], stderr=subprocess.DEVNULL):
        return wanted
    own = subprocess.check_output(
        ["prlimit", f"--{name}", "--output=HARD", "--noheadings"], text=True
    ).strip()
    return min(wanted, int(own)) if own.isdecimal() else wanted


def _has_capability(name: str) -> bool:
    (mask,) = re.findall(rb"(?m)^CapBnd:\s(\w+)", Path("/proc/self/status").read_bytes())
    return name not in MORE_CAPABILITIES or bool(int(mask, 16) >> MORE_CAPABILITIES[name] & 1)
