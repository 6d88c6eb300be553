# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.diff`."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ..module_utils.containers.copies import free_subnet
from ..module_utils.lab.command import LabError
from ..module_utils.lab.command_lock import deciding_alone, hold
from ..module_utils.lab.paths import LabPaths
from ..module_utils.linux.files import write_text
from ..module_utils.mistake import Mistake
from ..plugin_utils.ansible_adapter import main_process
from ..plugin_utils.ansible_adapter.controller_action import ControllerAction
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.vault_prompt import ask_password
from ..plugin_utils.campaign.live import Live
from ..plugin_utils.cluster.placement import give_back, this_command
from ..plugin_utils.cluster.project_labs import Project, ProjectLab
from ..plugin_utils.cluster.repository_checksum import OWN_FOLDERS
from ..plugin_utils.diff import own_files, words
from ..plugin_utils.diff.base_file import KEY_VARIABLE, BaseFile
from ..plugin_utils.diff.diff_run import DiffRun
from ..plugin_utils.diff.findings import Findings
from ..plugin_utils.diff.git import Git, NoBase
from ..plugin_utils.diff.result import NAME, DiffResult
from ..plugin_utils.diff.revisions import Revisions
from ..plugin_utils.diff.side import TREES, DiffLabs, Side
from ..plugin_utils.diff.trees import Sources
from ..plugin_utils.inputs.exit_status import STATUS_OF_VERDICT, ExitStatus, failed_task
from ..plugin_utils.inputs.fields import short_name
from ..plugin_utils.inputs.full_disk import require_room
from ..plugin_utils.inputs.known_secrets import add_secrets
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.records import run_folder
from ..plugin_utils.report.markdown import write_summary
from ..plugin_utils.report.words import took
from ..plugin_utils.system.systems import all_systems
from ..plugin_utils.twin import handover
from ..plugin_utils.twin.inputs import read_inputs
from ..plugin_utils.twin.secrets import site_secrets
from ..plugin_utils.users_ansible.installation import UsersAnsible, find_ansible
from ..plugin_utils.version import VERSION

NO_CHANGE = (
    "There is no change: the working tree is the same as {base}. "
    "To judge the last commit, run `testbed diff HEAD~1`."
)


class ActionModule(ControllerAction):
    """Compare the working tree with its base, in two labs of its own."""

    def act(self) -> dict[str, Any]:
        self._began_s = time.monotonic()
        self._ansible_pid = os.getppid()
        self._twin = twin = loaded_cluster().require_twin(self.variables)
        self._live = Live(main_process.ansible_user())
        self._cluster_file = Path(twin.file).resolve()
        if twin.cluster.provider != "container":
            raise InputError(
                Mistake(
                    "provider", given=twin.cluster.provider, allowed="container, for a diff", file=twin.file
                )
            )
        systems = twin.cluster.system_names()
        if len(systems) != 1:
            raise InputError(
                Mistake("applications", given=", ".join(systems), allowed="one, for a diff", file=twin.file)
            )
        self._system = str(systems[0])
        labs = DiffLabs.of(self._cluster_file, Path(self.variables["testbed_state_dir"]))
        try:
            with self._holding(labs):
                return self._compare(labs)
        except (LabError, OSError) as error:
            return failed_task(error, ExitStatus.TESTBED_FAILED)

    def _interrupted(self) -> bool:
        """Return whether the user wants the end. If Ansible was killed, this process still cleans up."""
        return main_process.interrupted() or os.getppid() != self._ansible_pid

    @contextlib.contextmanager
    def _holding(self, labs: DiffLabs) -> Iterator[None]:
        """Keep other commands from the labs, and remove these before and afterwards."""
        with deciding_alone(labs.old.state_dir):
            for lab in labs:
                hold(lab, this_command("diff", creates_nodes=True), is_exclusive=True)
                lab.project_record.unlink(missing_ok=True)  # the steps record the copy of the project
        try:
            labs.remove(keeps_base=True)
            labs.shared.parent.mkdir(0o700, exist_ok=True)
            labs.shared.mkdir(0o700)
            yield
        finally:
            labs.remove(keeps_base=True)
            for lab in labs:
                if project := Project.of(self._cluster_file):
                    name = lab.testbed_id
                    ProjectLab(testbed_id=name, written_id=name, project=project).write(lab.state_dir)
                give_back(lab, os.getpid())

    def _compare(self, labs: DiffLabs) -> dict[str, Any]:
        twin = self._twin
        secret = os.environ.pop(KEY_VARIABLE, "").strip()  # no program of the repository gets it
        cache = BaseFile(Path(self.options["cache"]), labs.old, secret) if self.options["cache"] else None
        ansible = find_ansible(twin.folder, twin.site.twin.ansible_playbook)
        runs_dir = Path(self.options["runs_dir"]).resolve()
        sources, obstacle = self._find_sources(ansible, runs_dir)
        folder = runs_dir / run_folder.run_name(f"diff-{short_name(self._system)}", datetime.now(UTC))
        old = self._side("old-hosts", labs, labs.old, sources, folder, taken="")
        fresh = self._side("fresh-hosts", labs, labs.fresh, sources, folder, taken=old.subnet)
        revisions = self._revisions(sources, ansible)
        try:
            revisions.compare(old)
        except NoBase as error:
            obstacle = str(error)
            revisions = self._revisions(sources.without_base(), ansible)
            revisions.compare(old)
        base = revisions.sources.base
        if base and not (revisions.changes or self.options["upgrade"]):
            return self._without_change(base.words)
        inputs = read_inputs(twin, ansible, ask_password, Display().warning)
        if cache:
            cache.require_own_secret([vault.password for vault in inputs.passwords])
        secrets = list(site_secrets(twin, inputs))
        add_secrets(secrets)
        handover.share_secrets(labs.shared, secrets)
        handover.share_passwords(labs.shared, inputs.passwords)
        require_room(runs_dir)
        run_folder.free_folder(runs_dir, folder.name)
        result = DiffResult(
            version=VERSION,
            run=folder.name,
            system=short_name(self._system),
            base=base.words if base else "",
            commit=base.commit if base else "",
            change="working tree" + ", with newer packages" * self.options["upgrade"],
            loosened=list(own_files.loosened(revisions.base_system, revisions.system)),
            accepted=revisions.acceptances,
        )
        if text := words.rows_text(words.first_rows(result)):
            self._live.say(text)
        hosts = [node.name for node in twin.cluster.nodes]
        findings = Findings(result, hosts, self._live.say, partial(handover.shared_secrets, labs.shared))
        on_tick = partial(self._show, findings)
        DiffRun(old, fresh, revisions, findings, folder, self.options["upgrade"], on_tick, cache).run(
            obstacle
        )
        return self._publish(result, folder)

    def _without_change(self, base: str) -> dict[str, Any]:
        sentence = NO_CHANGE.format(base=base)
        if os.environ.get("GITHUB_EVENT_NAME") == "push" or os.environ.get("CI_PIPELINE_SOURCE") == "push":
            return failed_task(sentence, ExitStatus.VERDICT_UNKNOWN)  # what was pushed has not been judged
        self._live.say(sentence)
        return {"changed": False, "msg": sentence, "verdict": "pass"}

    def _find_sources(self, ansible: UsersAnsible, runs_dir: Path) -> tuple[Sources, str]:
        """Return the user's files, and why they have no base, if that is so; raises InputError."""
        own = [self._cluster_file.parent, all_systems()[self._system].resolve()]
        git = base = None
        obstacle = ""
        try:
            git = Git.around(ansible.folder, ansible.environment, ansible.identity())
            base = git.find_base(self.options["revision"])
        except NoBase as error:
            obstacle = str(error)
        project = Path.cwd().resolve()
        top = git.top if git else Path(os.path.commonpath([ansible.folder, project]))
        if outside := [path for path in (project, *own) if not path.is_relative_to(top)]:
            raise InputError(
                Mistake("project", given=str(outside[0]), allowed=f"a folder of the repository {top}")
            )
        outputs = [runs_dir, *(project / name for name in OWN_FOLDERS if name != "scenarios")]
        inside = [path.relative_to(top) for path in outputs if path.is_relative_to(top)]
        return Sources(top, [path.relative_to(top) for path in own], inside, git, base), obstacle

    def _revisions(self, sources: Sources, ansible: UsersAnsible) -> Revisions:
        return Revisions(
            sources,
            self._cluster_file.relative_to(sources.top),
            sources.own_folders[1] / "system.yml",
            ansible.folder.relative_to(sources.top),
            (ansible.owner.pw_uid, ansible.owner.pw_gid) if ansible.owner else None,
        )

    def _side(
        self, name: str, labs: DiffLabs, lab: LabPaths, sources: Sources, logs: Path, taken: str
    ) -> Side:
        networks = [str(network.subnet) for network in self._twin.site.twin.networks]
        return Side(
            name,
            lab,
            TREES / lab.testbed_id,
            free_subnet(lab, 1, taken=[*networks, *filter(None, [taken])]),
            sources.top,
            Path.cwd().resolve().relative_to(sources.top),
            sources.own_folders[0],
            labs.shared,
            logs,
            self._interrupted,
        )

    def _show(self, findings: Findings) -> None:
        doing = "; ".join(f"{side}: {words}" for side, words in list(findings.doing.items()))
        self._live.show([f"{took(time.monotonic() - self._began_s)}, {doing}"])

    def _publish(self, result: DiffResult, folder: Path) -> dict[str, Any]:
        result.spent_s = round(time.monotonic() - self._began_s, 1)
        write_text(folder / NAME, result.model_dump_json(indent=1) + "\n")
        write_text(folder / "junit.xml", words.junit_xml(result))
        write_summary(folder, words.markdown(result))
        status = STATUS_OF_VERDICT[result.verdict]
        sentence = words.sentence(result)
        self._live.clear()
        if text := "\n".join(
            filter(None, [words.rows_text(words.other_rows(result)), "" if status else sentence])
        ):
            self._live.say(text)
        about = {
            "msg": sentence,
            "verdict": result.verdict,
            "folder": str(folder),
            "testbed_exit": int(status),
        }
        return {"changed": True, "failed": bool(status), **about}
