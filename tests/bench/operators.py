# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make a twin of a site in `sites/` with one operator's mistake, as its owner would."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command

SYSTEM = "site"
LOAD = "http://10.107.0.10/api"
OWNERS_LINES = {
    "balancers": "",
    "backends": "no_faults_on: [gateway]\n",
}
"""What each site adds to the proposed `system.yml`. It is the same for all mistakes and for the control."""


def write_twin(folder: Path, site: str, mistake: str) -> Path:
    """Replace a folder with the sites' repository and a twin; returns the twin's `cluster.yml`."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(Path(__file__).with_name("sites"), folder)
    new = [sys.executable, "-m", command.__name__, "new", SYSTEM, "--load", LOAD]
    options = ["-i", f"{site}.ini", "--playbook", f"{site}.yml", "-e", f"mistake={mistake}"]
    subprocess.run([*new, *options], cwd=folder, stdout=subprocess.DEVNULL, check=True)
    with (folder / "roles" / SYSTEM / "system.yml").open("a", encoding="utf-8") as system:
        system.write(OWNERS_LINES[site])
    return folder / "inventories" / SYSTEM / "cluster.yml"
