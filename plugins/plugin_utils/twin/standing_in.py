# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Set up a twin's stand-ins and authorities before its playbooks, and note their use afterwards."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from ...module_utils.lab import site_trust
from ...module_utils.lab.command import CommandFailed, LabError, run
from ...module_utils.lab.paths import LabPaths
from ...module_utils.remote_shell import PYTHON
from ..cluster.twin_hosts import TwinLab
from ..inputs.printable import printable
from ..records.stood_in import add_stood_in, forget_stood_in, read_stood_in
from ..users_ansible.outcome import TaskResult
from . import stand_in_server
from .authorities import Authorities, listed_authorities
from .inputs import repository_texts
from .inventory import SiteInventory
from .logins import root_login
from .stand_in_report import Attempt, Notification, Report, configured_entries, is_outdated, reported_entries
from .stand_in_server.settings import CONTROL_PORT
from .stand_in_setup import (
    SERVICE_FILE,
    installing_script,
    mentions_dns_challenge,
    removing_script,
    server_settings,
)
from .way_out import rules_of

START_S = 60
SETTLING_S = 500
# Docker reads the host's authorities only once. It runs already if the twin was deployed without them.
RESTART_DOCKER = "! systemctl is-active --quiet docker.service || systemctl restart docker.service"


@dataclass(frozen=True)
class StandingIn:
    """The stand-ins for certificates and notifications in one lab.

    Their server runs on the first observer, beside the site's name server. So it is inside the seal, serves
    during runs, and goes into every copy and the kept state with that host's disk. `lab_addresses` has those
    of the observers too. Every method raises LabError or OSError.
    """

    lab: TwinLab
    paths: LabPaths
    lab_addresses: Mapping[str, str]

    def set_up(self, inventory: SiteInventory, may_open_hosts: bool = False) -> None:
        """Bring the server and the hosts' trust in line with `cluster.yml`; also raises InputError.

        If the user `may_open_hosts` during the playbooks, the hosts trust the proxy beforehand: a running
        program does not read its list of authorities again.
        """
        site = self.lab.site
        authorities = Authorities(self.paths)
        trusted = self._to_trust(inventory, may_open_hosts)
        if not (trusted or authorities.exist):
            return
        forget_stood_in(self.paths.home, lambda entry: is_outdated(entry, site))
        if site.twin.stand_ins.has_server:
            self._start_server(authorities.own()[1], inventory)
            add_stood_in(self.paths.home, configured_entries(site))
        else:
            self._run_on(site.observers[0], "sh -e", removing_script(), "cannot remove its stand-ins")
        is_new = not set(trusted) <= set(authorities.trusted())
        authorities.trust(trusted)
        self.install_trust(self.lab_addresses)
        if is_new and rules_of(self.lab, inventory).reads_tls:
            self._run_on_each(self.lab_addresses, RESTART_DOCKER, "", "cannot restart Docker")

    def withdraw_spare_trust(self, inventory: SiteInventory) -> None:
        """Undo `may_open_hosts`, so that a twin is the same whether it was deployed at a terminal or not."""
        authorities = Authorities(self.paths)
        trusted = self._to_trust(inventory, may_open_hosts=False)
        if trusted != authorities.trusted():
            authorities.trust(trusted)
            self.install_trust(self.lab_addresses)

    def _to_trust(self, inventory: SiteInventory, may_open_hosts: bool) -> list[str]:
        has_server = self.lab.site.twin.stand_ins.has_server
        listed = listed_authorities(self.lab)
        if has_server or may_open_hosts or rules_of(self.lab, inventory).reads_tls:
            return [Authorities(self.paths).own()[0], *listed]
        return listed

    def lacking_for_downloads(self, inventory: SiteInventory) -> list[str]:
        """Return all authorities that downloads need, if the last `set_up` has not installed them.

        Molecule has no `set_up`, and a change of `twin.downloads` causes no deployment.
        """
        if not rules_of(self.lab, inventory).reads_tls:
            return []
        authorities = Authorities(self.paths)
        root, _issuer = authorities.own()
        return [] if root in authorities.trusted() else [root, *authorities.trusted()]

    def install_trust(self, hosts: Iterable[str]) -> None:
        """Let some hosts trust the authorities of the last `set_up`, and no earlier ones."""
        authorities = Authorities(self.paths)
        if authorities.exist:
            self.let_trust(hosts, authorities.trusted())

    def let_trust(self, hosts: Iterable[str], certificates: Sequence[str]) -> None:
        """Let some hosts trust exactly these further authorities. A host that fails stops no other."""
        program = Path(site_trust.__file__).read_text(encoding="utf-8")
        command = f"{PYTHON} -c {shlex.quote(program)}"
        self._run_on_each(hosts, command, json.dumps(certificates), "cannot be given the twin's authorities")

    def finish_deployment(self, tasks: Sequence[TaskResult]) -> None:
        """Choose where the ordered names lead, and note what these tasks have asked for."""
        if self.lab.site.twin.stand_ins.has_server:
            report = self._ask("settle", SETTLING_S)
            add_stood_in(self.paths.home, reported_entries(report, self.lab.site, tasks))

    def note_playbook(self, tasks: Sequence[TaskResult]) -> None:
        """Note what the tasks of a playbook have asked for during a run, in which no name may move."""
        if self.lab.site.twin.stand_ins.has_server and tasks:
            report = self._ask("report", START_S)
            began_wall_s = min(task.began_wall_s for task in tasks)
            report.notifications = [one for one in report.notifications if one.wall_s >= began_wall_s]
            add_stood_in(self.paths.home, reported_entries(report, self.lab.site, tasks))

    def ordered_names(self) -> list[str]:
        """Return the names that the site has ordered, and note those that came after its playbooks."""
        if not self.lab.site.twin.stand_ins.certificates:
            return []
        orders = self._ask("report", START_S).orders
        report = Report(orders=orders, notifications=[])
        add_stood_in(self.paths.home, reported_entries(report, self.lab.site, []))
        return list(orders)

    def notifications(self) -> list[Notification]:
        """Return the latest messages that the notified hosts have got."""
        return self._ask("report", START_S).notifications if self.lab.site.twin.stand_ins.has_server else []

    def check_challenges(self, seconds: float) -> bool:
        """Let the server really ask for challenges for some time; returns whether it can do that."""
        return self._ask(f"check/{max(seconds, 0):.0f}", START_S).attempts is not None

    def attempts(self) -> list[Attempt]:
        """Return the latest orders."""
        return self._ask("report", START_S).attempts or []

    def _start_server(self, issuer: str, inventory: SiteInventory) -> None:
        site = self.lab.site
        rules = rules_of(self.lab, inventory)
        other_hosts = [*rules.original_names, *(source.host for source in rules.sources)]
        uses_dns = site.twin.stand_ins.certificates and mentions_dns_challenge(
            repository_texts(self.lab, inventory)
        )
        settings = server_settings(site, other_hosts, read_stood_in(self.paths.home), not uses_dns)
        files = sorted(Path(stand_in_server.__file__).parent.glob("*.py"))
        script = installing_script(settings, issuer, {file.name: file.read_text("utf-8") for file in files})
        self._run_on(site.observers[0], "sh -e", script, "cannot install the stand-ins")
        self._ask("report", START_S)

    def _ask(self, resource: str, limit_s: int) -> Report:
        observer = self.lab.site.observers[0]
        failure = f"has stand-ins that do not answer (see the journal of {SERVICE_FILE.name})"
        command = f"curl -fsS --noproxy '*' --max-time {limit_s} http://127.0.0.1:{CONTROL_PORT}/{resource}"
        try:
            return Report.model_validate_json(self._run_on(observer, command, "", failure))
        except ValidationError:
            raise LabError(f"{observer} {failure}: the report has an unexpected form") from None

    def _run_on_each(self, hosts: Iterable[str], command: str, stdin: str, failure: str) -> None:
        with ThreadPoolExecutor(8) as pool:
            answers = [pool.submit(self._run_on, name, command, stdin, failure) for name in hosts]
        for answer in answers:
            answer.result()

    def _run_on(self, name: str, command: str, stdin: str, failure: str) -> str:
        try:
            return run([*root_login(self.paths, self.lab_addresses[name]), command], stdin=stdin)
        except LabError as error:
            reason = error.output if isinstance(error, CommandFailed) else "no answer"
            raise LabError(f"{name} {failure}: {printable(reason)}") from None


def standing_in_of(lab: TwinLab, paths: LabPaths, task_vars: Mapping[str, Any]) -> StandingIn:
    """Return the stand-ins of the lab in a task's inventory."""
    hostvars = task_vars["hostvars"]
    return StandingIn(
        lab, paths, {name: str(hostvars[name]["testbed_lab_address"]) for name in lab.site.hosts}
    )
