# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run Zensical on a copy of the manual."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path

import yaml

from .navigation import navigation
from .pages import BrokenSite, Pages

HERE = Path(__file__).parent


def build(repository: Path, folder: Path) -> Path:
    """Build a repository's manual in a folder, and return its first page; raises BrokenSite."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(HERE / "assets", folder / "pages/assets")
    Pages(repository).write(folder / "pages")
    settings = (HERE / "mkdocs.yml").read_text(encoding="utf-8")
    settings += yaml.safe_dump({"nav": navigation(repository / "docs")})
    (folder / "mkdocs.yml").write_text(settings, encoding="utf-8")
    command = [sys.executable, "-m", "zensical", "build", "--strict"]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if done.returncode:
        raise BrokenSite(done.stdout + done.stderr)
    _bundle_search(folder / "html/assets")
    return folder / "html/index.html"


def _bundle_search(assets: Path) -> None:
    """Append the search's code to the script that starts it."""
    (worker,) = assets.glob("javascripts/workers/search.*.js")
    with (assets / "instead-of-iframe-worker.js").open("a", encoding="utf-8") as script:
        script.write(f"const SEARCH_SOURCE = {json.dumps(worker.read_text(encoding='utf-8'))};\n")
