# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Packages from PyPI for the Python of a Debian 12 node, which is older than the controller's."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path


def install_for_node(folder: Path, *packages: str) -> None:
    """Install packages into a folder.

    pip evaluates markers for its own Python, so name the dependencies that only an older one needs.
    """
    for_node = ["--python-version=3.11", "--only-binary=:all:", "--no-compile", f"--target={folder}"]
    subprocess.run([sys.executable, "-m", "pip", "--quiet", "install", *for_node, *packages], check=True)
