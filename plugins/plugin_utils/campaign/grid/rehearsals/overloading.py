# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Overload a twin from the host that sends its load. That load goes on, and shows the recovery."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

from pydantic import BaseModel

from .....module_utils.checks.surge import LONGEST_S
from ....engine.decided import SERVING_S
from ....engine.returning import Serving
from ....records.host_facts import BootFacts
from .job_runner import JobRunner, Stopped
from .overload_verdicts import Overload, Step, Strain, Strains

LOOK_S = 1.0
GAUGE_S = 2.0
"""The time between the two looks during the overload, which shows who uses the processors."""
SPARE_S = 30.0
RECOVERY_S = 60.0


class _State(BaseModel):
    step: Step | None = None


class Overloading:
    """One overload. Any method raises Stopped."""

    def __init__(self, runner: JobRunner):
        self._runner = runner
        self._run = runner.rehearsing.run
        plan = self._run.plan
        load = next((part for part in plan.users_load if part.request and not part.request.greeting), None)
        if load is None:
            raise Stopped("no load of the site is a URL for HTTP")
        self._load = load
        self._serving = Serving(self._run)

    def carry_out(self) -> Overload:
        """Raise the load until something gives way, hold it, end it, and wait for the site."""
        if self._await_service() is None:
            raise Stopped("the site does not serve before the overload")
        before = self._strains()
        task = {
            "run": self._run.name,
            "generator": self._load.generator,
            "slow_s": self._run.plan.outage.slow_s,
        }
        self._runner.ask(self._load.host, "start_surge", task, _State)
        deadline_s = time.monotonic() + LONGEST_S + SPARE_S
        try:
            self._await_step(deadline_s, has_ended=False)
            first = self._strains()
            self._runner.pause(GAUGE_S)
            during = (first, self._strains())
            step = self._await_step(deadline_s, has_ended=True)
        finally:
            sender = self._runner.rehearsing.hosts.by_name[self._load.host]
            sender.ask_in_turn("stop_job", {"handle": {}, "has_ended": False})
        journals = self._journals()
        back_s = self._await_service()
        return Overload(step, before, during, self._strains(), back_s, RECOVERY_S, journals)

    def _await_step(self, deadline_s: float, has_ended: bool) -> Step:
        while time.monotonic() < deadline_s:
            self._runner.pause(LOOK_S)
            step = self._runner.ask(self._load.host, "surge_state", {"run": self._run.name}, _State).step
            if step and (step.has_ended or not has_ended):
                return step
        raise Stopped("the generator of the overload has not ended")

    def _await_service(self) -> float | None:
        """Return after what time the site has begun to serve steadily; None if it has not."""
        from_s = self._runner.now_s()
        while not self._serving.has_answered_since(from_s):
            if self._runner.now_s() > from_s + RECOVERY_S + SERVING_S:
                return None
            self._runner.pause(LOOK_S / 4)
        return max(self._runner.now_s() - from_s - SERVING_S, 0.0)

    def _strains(self) -> Strains:
        plan = self._run.plan
        sender = next(one.address for one in (*plan.observers, *plan.nodes) if one.name == self._load.host)

        def ask(host: str) -> Strain:
            return self._runner.ask(
                host, "strain", {"units": plan.logs.units_on(host), "sender": sender}, Strain
            )

        with ThreadPoolExecutor(len(plan.members)) as pool:
            return dict(zip(plan.members, pool.map(ask, plan.members), strict=True))

    def _journals(self) -> dict[tuple[str, str], list[str]]:
        journals: dict[tuple[str, str], list[str]] = {}
        for host in self._run.plan.members:
            facts = self._runner.ask(
                host, "after_boot", {"units": self._run.plan.logs.units_on(host)}, BootFacts
            )
            journals |= {(host, unit): lines for unit, lines in facts.journals.items()}
        return journals
