# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin of `examples/site`, as the README makes it, for `make grid`, its tests and its benchmark."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command

ROOT = Path(__file__).resolve().parents[2]
FOUR_MISTAKES = {
    ("outage", "process", "lb"),
    ("outage", "partition", "lb"),
    ("server down", "power", "cache"),
    ("not restarted", "process", "web"),
}


def describe_twin(folder, name, has_mistakes, checkout=ROOT):
    """Run `testbed new` in the copy of an example."""
    new = [
        sys.executable if checkout == ROOT else checkout / ".venv/bin/python",
        "-m",
        command.__name__,
        "new",
        name,
        "-i",
        "inventories/staging",
        "--playbook",
        "site.yml",
    ]
    subprocess.run(
        [*new, *(["--", "-e", "@mistakes.yml"] if has_mistakes else [])],
        cwd=folder,
        env={**os.environ, "PYTHONPATH": str(checkout / ".collections")},
        stdout=subprocess.DEVNULL,
        check=True,
    )


def write_twin(folder, name, subnet, has_mistakes, checkout=ROOT):
    """Copy the example into a new folder, and describe its twin; returns the folder.

    Without a subnet, the lab keeps the id and the subnet that `testbed new` has chosen.
    """
    shutil.copytree(checkout / "examples/site", folder)
    describe_twin(folder, name, has_mistakes, checkout)
    if subnet:
        file = folder / "inventories" / name / "cluster.yml"
        lab = {"testbed_id": name, "subnet": subnet}
        file.write_text(
            re.sub(r"(?m)^(testbed_id|subnet):.*", lambda key: f"{key[1]}: {lab[key[1]]}", file.read_text())
        )
    return folder


def causes_in(summary):
    """Return the kind, the fault type and the tier of each finding that has failed repeatedly."""
    repeated = [finding for finding in summary.findings if finding.cause and finding.rate.failed]
    return {(finding.kind, *finding.cause[0]) for finding in repeated}
