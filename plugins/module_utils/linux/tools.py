# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find and run system tools such as `ip` and `nft`, whatever PATH this process was started with."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

FOLDERS = ("/usr/local/sbin", "/usr/sbin", "/sbin")


def add_system_tools() -> None:
    """Add the folders of these tools to PATH: they are missing after a plain `su`."""
    present = os.environ.get("PATH", os.defpath).split(os.pathsep)
    missing = [folder for folder in FOLDERS if folder not in present]
    os.environ["PATH"] = os.pathsep.join([*present, *missing])


def missing_packages(tools: Mapping[str, str]) -> list[str]:
    """Return the packages of those programs, or absolute paths, that this machine does not have."""
    add_system_tools()
    return [
        package for tool, package in tools.items() if not (shutil.which(tool) or Path("/", tool).exists())
    ]


def try_tool(*command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    """Run a tool that answers at once, and may fail; raises OSError or TimeoutExpired."""
    return subprocess.run(command, input=stdin, capture_output=True, text=True, check=False, timeout=20)


def run_tool(*command: str, stdin: str = "") -> None:
    """Do the same for a tool that must succeed; raises RuntimeError with its error."""
    done = try_tool(*command, stdin=stdin)
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]}: {done.stderr.strip()}")
