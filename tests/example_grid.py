# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`make grid`: deploy the example site with its four mistakes, print its grid, and remove the twin.

The exit status is 0 if the grid has found all four. Arguments go to `testbed grid`.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Sequence

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary import Summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.example_site import ROOT, write_twin

FOLDER = ROOT / ".cache" / "example-site"
MISTAKES = {
    "keepalived_tracks_haproxy": Topic.ADDRESS_STAYS,
    "redis_starts_at_boot": Topic.NOT_ENABLED,
    "nginx_restart": Topic.NOT_RESTARTED,
    "keepalived_releases_lock": Topic.BAD_TAKEOVER,
}
"""The diagnosis that each variable of `examples/site/mistakes.yml` must get."""
VERDICTS = (ExitStatus.PASS, ExitStatus.VERDICT_FAIL, ExitStatus.VERDICT_UNKNOWN)


def missed_mistakes(summary: Summary) -> list[str]:
    """Return the mistakes without a confirmed finding."""
    confirmed = [finding for finding in summary.findings if finding.rate.failed]
    topics = {finding.diagnosis.topic for finding in confirmed if finding.diagnosis}
    return [variable for variable, topic in MISTAKES.items() if topic not in topics]


def testbed(*arguments: str, ignores_ctrl_c: bool = False) -> int:
    """Run a command in the copy of the example, and return its exit status."""
    print(f"\n$ testbed {' '.join(arguments)}", flush=True)
    return subprocess.run(
        [sys.executable, "-m", command.__name__, *arguments],
        cwd=FOLDER,
        check=False,
        start_new_session=ignores_ctrl_c,
    ).returncode


def main(arguments: Sequence[str]) -> int:
    """Return the exit status. The twin is removed, also after an error or Ctrl-C, and the results stay."""
    if os.geteuid() != 0:
        print("A lab on this machine needs root; run: sudo make grid", file=sys.stderr)
        return 1
    if (FOLDER / "inventories/site").exists() and (status := testbed("down")):  # it may have been killed
        return status
    shutil.rmtree(FOLDER, ignore_errors=True)
    write_twin(FOLDER, "site", subnet=None, has_mistakes=True)
    print(f"The example site, with the four mistakes of its mistakes.yml, is in {FOLDER.relative_to(ROOT)}.")
    # Ctrl-C also reaches the running command, which ends by itself. The twin is removed after that.
    signal.signal(signal.SIGINT, lambda _number, _frame: None)
    try:
        status = testbed("up") or testbed("grid", *arguments)
    finally:
        removal = testbed("down", ignores_ctrl_c=True)
    grids = list(FOLDER.glob("runs/*-grid-site/report.html"))
    if status not in VERDICTS or not grids:
        return status or 1
    print(f"\nThe grid's page is {grids[0].relative_to(ROOT)}")
    if missed := missed_mistakes(read_summary(grids[0].parent)):
        print(f"The grid has not confirmed these mistakes: {', '.join(missed)}.")
        return 1
    print("The grid has found all four mistakes.")
    return removal


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
