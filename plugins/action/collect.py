# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.collect`."""

from __future__ import annotations

import contextlib
import resource
import shlex
import shutil
import tempfile
from pathlib import Path

from ansible.utils.display import Display

from ..module_utils.paths import packed_run, run_dir
from ..plugin_utils.records import run_folder
from ..plugin_utils.records.node_archive import MOST_BYTES, BadArchive, unpack
from ..plugin_utils.records.run_folder import COLLECTED
from ..plugin_utils.records.uncollected import note_uncollected
from ..plugin_utils.run.step import Step


class ActionModule(Step):
    """Make the node pack its records, then fetch and unpack them into a folder named after the host.

    The node may be hostile, so the controller alone chooses the paths on both sides.
    """

    def take(self):
        result = self._collect()
        if not self._task.check_mode:
            note_uncollected(self.folder, self.host, result.get("msg", "") if result.get("failed") else "")
        return result

    def _collect(self):
        run = self.folder.name
        archive, folder = packed_run(run), self.folder / "nodes" / self.host
        result = self.ask(
            "collect",
            run=run,
            units=list(self.variables["testbed_units"]),
            log_paths=list(self.variables["testbed_log_paths"]),
            since_wall_ns=self.start_wall_ns,
            **self._comeback(),
        )
        if result.get("failed") or self._task.check_mode:
            return result
        if self._connection.become is not None:  # files are fetched as the login user
            self._low_level_execute_command(f'[ -z "$SUDO_UID" ] || chown "$SUDO_UID" {archive}')
        try:
            with tempfile.NamedTemporaryFile(suffix=".tar.gz") as fetched:
                with file_size_limit(MOST_BYTES):
                    self._connection.fetch_file(str(archive), fetched.name)
                unpack_whole(Path(fetched.name), folder)
        except (BadArchive, OSError) as error:
            reason = f"{folder}: its records were not unpacked ({error}); they are still on the node"
            msg = f"{reason}: fix this, then run playbooks/report.yml with -e run={run}"
            Display().warning(msg)  # the playbook goes on to judge the rest
            return {**result, "failed": True, "msg": msg}
        self._low_level_execute_command(f"rm {archive}; touch {run_dir(run) / 'collected'}")
        return {**result, "folder": str(folder)}

    def _comeback(self):
        """Return, as an argument, how a member of the system waits for its server to be healthy again."""
        plan, record = self.plan, run_folder.read(self.folder)
        # Later, as with report.yml, a server's health says nothing about the run.
        if self.host not in plan.members or run_folder.ends_early(record) or "wall_s" in record:
            return {}
        comeback = {
            "system": plan.scenario.system,
            "units": plan.logs.units,
            "wait_s": plan.recovery_wait_s,
            "step": shlex.split(
                self.variables.get("testbed_recovery_steps", {}).get(plan.scenario.system, "")
            ),
        }
        return {"comeback": comeback}


def unpack_whole(archive: Path, folder: Path) -> None:
    """Replace a host's folder with its unpacked records, marked as complete.

    Raises BadArchive or OSError; a bad archive leaves the old folder as it is.
    """
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".", dir=folder.parent.parent) as part:
        unpack(archive, Path(part))
        (Path(part) / COLLECTED).touch()
        shutil.rmtree(folder, ignore_errors=True)
        Path(part).rename(folder)


@contextlib.contextmanager
def file_size_limit(size):
    """Limit files to `size` bytes, including those written by child processes such as sftp."""
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
