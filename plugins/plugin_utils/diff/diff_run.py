# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed diff` from the base's deployment to its last finding."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, field, replace
from pathlib import Path

from ...module_utils.words import counted
from .base import deploy_base, kept_base, take_over
from .base_file import BaseFile
from .difference import Difference, Grade
from .exercised import unexercised
from .findings import Findings
from .fresh_hosts import FreshHosts
from .git import NoBase
from .old_hosts import OldHosts
from .records import KeptBase
from .revisions import Revisions
from .side import Interrupted, Side, remove_lab

TICK_S = 0.25
HOUR_S = 3600


@dataclass
class DiffRun:
    """Runs the `old` and the `fresh` side at the same time. `on_tick` is called while they work."""

    old: Side
    fresh: Side
    revisions: Revisions
    findings: Findings
    folder: Path
    upgrades: bool
    on_tick: Callable[[], None]
    cache: BaseFile | None = None
    _fresh_has_ended: threading.Event = field(default_factory=threading.Event)

    def run(self, obstacle: str) -> None:
        """Add all differences to the findings. An `obstacle` says why there is no base."""
        try:
            self._run(obstacle)
        except Interrupted:
            self.findings.undecided("site", "The diff was interrupted.")

    def _run(self, obstacle: str) -> None:
        base = None if obstacle else self._known_base()
        is_base_new = base is None
        if base is None and not obstacle:
            self.findings.doing["old hosts"] = "deploying the base, once"
            try:
                (base,) = self._together(lambda: deploy_base(self.old, self.revisions))
            except NoBase as error:
                obstacle = str(error)
                remove_lab(self.old.lab)
                self.findings.doing.clear()
        if base is None:
            self._without_base(obstacle)
        else:
            self._with_base(base, is_base_new)

    def _known_base(self) -> KeptBase | None:
        """Return the base that this machine has kept, or else the one in the cache."""
        key = self.revisions.base_key
        if kept_base(self.fresh.lab, key):
            take_over(self.fresh.lab, self.old.lab)
        base = kept_base(self.old.lab, key)
        if base or not (self.cache and self.cache.path.exists()):
            return base
        if not self.cache.restore(key):
            self.findings.say(f"{self.cache.path} is damaged, or of another base or key. So it is not used.")
        return kept_base(self.old.lab, key)

    def _without_base(self, obstacle: str) -> None:
        self.findings.say(f"{obstacle} So the change is only deployed on fresh hosts, and booted.")
        self.findings.undecided(
            "base", "Nothing was compared, and no old host was tried, as there is no base."
        )
        self._together(FreshHosts(self.fresh, self.revisions, None, self.findings, True, tuple).run)

    def _with_base(self, base: KeptBase, is_base_new: bool) -> None:
        self.revisions.deployed_base = base
        if base.tree.home != self.old.home.name:  # it was a change on the fresh hosts
            self.old, self.fresh = (
                replace(self.old, home=self.fresh.home),
                replace(self.fresh, home=self.old.home),
            )
        findings = self.findings
        old = OldHosts(
            self.old,
            self.revisions,
            base,
            findings,
            self.folder,
            self.upgrades,
            is_base_new,
            self._fresh_has_ended,
        )
        fresh = FreshHosts(self.fresh, self.revisions, base, findings, is_base_new, old.await_sights_of_base)

        def on_old_hosts() -> None:
            old.run()
            findings.doing.pop("old hosts")

        def on_fresh_hosts() -> None:
            try:
                if self.revisions.changes:
                    fresh.run()
            finally:
                self._fresh_has_ended.set()

        self._together(on_old_hosts, on_fresh_hosts)
        if self.cache and (is_base_new or not self.cache.has(base.tree.key)):
            self.cache.save(base.tree.key)
        if old.read_files or fresh.read_files:  # else a failure has kept the playbooks from the rest
            read = {*base.checked.read_files, *old.read_files, *fresh.read_files}
            read.update(self.revisions.edited_inventories)
            findings.add(unexercised(self.revisions.edited, read, [*old.tasks, *fresh.tasks]))
        if self.upgrades:
            findings.add([self._age_of(base)])

    def _age_of(self, base: KeptBase) -> Difference:
        hours = int(time.time() - base.deployed_wall_s) // HOUR_S
        age = counted(hours // 24, "day") if hours >= 48 else counted(hours, "hour")
        title = f"The base was deployed {age if hours else 'less than an hour'} ago."
        if any(one.subject == "package" for one in self.findings.result.differences):
            return Difference(grade=Grade.SHOWN, subject="base", title=title)
        title += " No package was newer, so nothing was learned about upgrades."
        return Difference(grade=Grade.NOT_CHECKED, subject="base", title=title)

    def _together[Result](self, *works: Callable[[], Result]) -> list[Result]:
        with ThreadPoolExecutor(len(works)) as pool:
            futures = list(map(pool.submit, works))
            while wait(futures, TICK_S).not_done:
                self.on_tick()
        return [future.result() for future in futures]
