# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make system tools such as `ip` and `nft` available, whatever PATH this process was started with."""

from __future__ import annotations

import os
import shutil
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
