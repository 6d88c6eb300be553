# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Labs work side by side, survive crashes, and are closed whatever happens."""

from __future__ import annotations

import contextlib
import itertools
import os
import signal
import time
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import lab_process
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.episode import (
    CopyLeft,
    DeploymentFailed,
    LabUnusable,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.job import Job
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.labs import Labs
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.room import (
    IdleRoom,
    TwinRoom,
    labs_for,
    labs_on_processors,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.turns import taking_turn
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_options import RunOptions
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import (
    CRASHED,
    UNHEALTHY,
    Outcome,
)
from ansible_collections.foundation.testbed.tests.support.outcomes import flat_outcome


def give_up():
    raise LabUnusable("locked")


EPISODES = {
    "passes": Outcome,
    "is unhealthy": lambda: Outcome(inconclusive=UNHEALTHY),
    "is unhealthy in a chain": lambda: Outcome(inconclusive=UNHEALTHY, follows="passes"),
    "hangs": lambda: Outcome(inconclusive="starved machine"),
    "is asked again": Outcome,
    "raises": lambda: 1 / 0,
    "is killed": lambda: os.kill(os.getpid(), signal.SIGKILL),
    "freezes": lambda: os.kill(os.getpid(), signal.SIGSTOP),
    "is locked out": give_up,
}


class Script:
    """Work that consists of the named episodes, in fake labs; it goes on until `is_done`."""

    def __init__(self, folder, *names, is_done=lambda _script: True, unusable=()):
        self.folder, self.names, self.count, self.is_done = folder, list(names), len(names), is_done
        self.causes, self.labs, self.warnings, self.unusable = [], set(), [], unusable

    @contextlib.contextmanager
    def open_lab(self, number, _user):
        if number in self.unusable:
            raise LabUnusable("no room")
        yield SimpleNamespace(
            check=lambda *_: {},
            run=lambda job: (EPISODES[job.name](), number),
            ask_again=lambda: (EPISODES["is asked again"](), number),
            switch_off=lambda: None,
        )
        (self.folder / str(number)).touch()

    def run(self, count=1, in_copies=False):
        with Labs(self.open_lab, {}, IdleRoom(count, count), self.warnings.append) as labs:
            labs.check({})
            labs.carry_out(self, lambda: False, in_copies)
        return self

    def left_s(self):
        return len(self.causes) < self.count or not self.is_done(self)

    def next_job(self, _running, _needs_reset):
        return Job(self.names.pop(0) if self.names else "passes", {}, None)

    def record(self, _job, outcome, lab):
        self.causes.append(outcome.inconclusive)
        self.labs.add(lab)

    def show(self, _labs):
        pass


def test_all_labs_get_episodes_and_are_closed(tmp_path):
    Script(tmp_path, is_done=lambda script: script.labs == {1, 2, 3}).run(3)
    assert sorted(path.name for path in tmp_path.iterdir()) == ["1", "2", "3"]


def test_work_in_copies_never_reaches_the_users_lab_and_ends_if_there_is_no_copy(tmp_path):
    assert Script(tmp_path, is_done=lambda script: len(script.labs) == 2).run(3, True).labs == {2, 3}
    assert Script(tmp_path, "passes").run(1, True).causes == []
    assert Script(tmp_path, "passes", unusable=[2]).run(2, True).causes == []


def test_no_lab_works_while_a_hung_system_is_asked_again(tmp_path, monkeypatch):
    def timed(was_asked_again=False):
        began_s = time.monotonic()
        time.sleep(0.03)
        return flat_outcome(reason=f"{began_s} {time.monotonic()}", was_asked_again=was_asked_again)

    monkeypatch.setitem(EPISODES, "is timed", timed)
    monkeypatch.setitem(EPISODES, "is asked again", lambda: timed(was_asked_again=True))
    script = Script(tmp_path)
    spans = []
    names = itertools.cycle(["is timed", "is timed", "hangs"])
    script.is_done = lambda _script: len(spans) >= 12
    script.next_job = lambda *_: Job(next(names), {}, None)
    script.record = lambda _job, one, _lab: spans.append(
        (*map(float, one.reason.split()), one.machine.was_asked_again)
    )
    script.run(3)
    assert sum(span[2] for span in spans) >= 3
    for one, other in itertools.pairwise(sorted(spans)):
        assert one[1] <= other[0] or not (one[2] or other[2])


def test_the_idle_copies_are_switched_off_before_a_hung_system_is_asked_again(tmp_path):
    class FirstLabHangs(Script):
        @contextlib.contextmanager
        def open_lab(self, number, _user):
            running = tmp_path / f"running-{number}"

            def run(_job):
                running.touch()
                have_all_worked = len(self.labs_with("worked")) == 3
                (tmp_path / f"worked-{number}").touch()
                return EPISODES["hangs" if number == 1 and have_all_worked else "passes"](), number

            def ask_again():
                return Outcome(inconclusive="asked", reason=" ".join(self.labs_with("running"))), number

            yield SimpleNamespace(
                check=lambda *_: {}, run=run, ask_again=ask_again, switch_off=running.unlink
            )

        def labs_with(self, mark):
            return [path.name[-1] for path in tmp_path.glob(f"{mark}-*")]

        def next_job(self, _running, _needs_reset):
            return Job("passes", {}, None, chain=9)

        def record(self, _job, outcome, _lab):
            self.causes += [outcome.reason] if outcome.inconclusive else []

    assert FirstLabHangs(tmp_path, is_done=lambda script: script.causes).run(3).causes == ["1"]


def test_a_hung_system_is_asked_again_even_after_the_budget(tmp_path):
    script = Script(tmp_path, "hangs")
    script.left_s = lambda: len(script.names) or sum(slot.hung is None for slot in busy())

    def busy():
        return (slot for slot in labs._slots.values() if slot.job)

    with Labs(script.open_lab, {}, IdleRoom(1, 1), print) as labs:
        labs.check({})
        labs.carry_out(script, lambda: False)
    assert script.causes == [""]


@pytest.mark.parametrize("second_wait", ["hangs", "raises", "is killed"])
def test_a_hang_stays_open_if_the_second_wait_hangs_or_crashes(tmp_path, monkeypatch, second_wait):
    monkeypatch.setitem(EPISODES, "is asked again", EPISODES[second_wait])
    assert Script(tmp_path, "hangs", "passes").run().causes == ["starved machine", ""]


def test_a_hang_is_recorded_if_its_lab_is_given_up_in_the_second_wait(tmp_path, monkeypatch):
    monkeypatch.setitem(EPISODES, "is asked again", give_up)
    script = Script(tmp_path, "hangs")
    with pytest.raises(LabUnusable):
        script.run()
    assert script.causes == ["starved machine"]


@pytest.mark.parametrize("crash", ["raises", "is killed"])
def test_a_crash_costs_one_episode(tmp_path, crash):
    assert Script(tmp_path, crash, "passes").run().causes == [CRASHED, ""]


@pytest.mark.parametrize(("episode", "status"), [("is unhealthy", 13), ("raises", 2), ("is locked out", 11)])
def test_a_lab_that_stays_broken_ends_the_work_and_is_still_closed(tmp_path, episode, status):
    with pytest.raises(LabUnusable) as error:
        Script(tmp_path, *[episode] * 5).run()
    assert error.value.status == status and (tmp_path / "1").exists()


def test_an_unhealthy_start_counts_against_a_lab_only_after_a_reset(tmp_path):
    script = Script(tmp_path, "is unhealthy in a chain", "is unhealthy", "is unhealthy", "passes")
    assert script.run().causes == [UNHEALTHY] * 3 + [""]


def test_a_lab_that_hangs_in_an_episode_is_replaced(tmp_path, monkeypatch):
    script = Script(tmp_path, "freezes", "passes")
    monkeypatch.setattr(lab_process.LabProcess, "call", with_deadline_for("freezes"))
    assert script.run().causes == [CRASHED, ""]


def with_deadline_for(episode):
    """Return a `call` that gives one episode no time."""
    call = lab_process.LabProcess.call

    def limited(process, *arguments):
        is_the_episode = any(isinstance(job, Job) and job.name == episode for job in arguments)
        with mock.patch.object(lab_process, "CALL_S", 0 if is_the_episode else 600):
            call(process, *arguments)

    return limited


def test_a_lab_that_hangs_while_it_closes_is_killed_with_a_warning(monkeypatch):
    @contextlib.contextmanager
    def open_lab(_number, _user):
        yield SimpleNamespace(check=lambda *_: {})
        EPISODES["freezes"]()

    monkeypatch.setattr(lab_process, "CLOSE_S", 0.1)
    warnings = []
    with Labs(open_lab, {}, IdleRoom(1, 1), warnings.append) as labs:
        labs.check({})
    assert warnings == ["Lab 1 was not restored: The lab's process hung, and was killed."]


def test_the_work_goes_on_without_a_copy_that_cannot_be_made(tmp_path):
    script = Script(tmp_path, "passes", is_done=lambda script: script.warnings, unusable=[2]).run(2)
    assert script.warnings == ["Going on without lab 2: no room"]


def test_a_copy_that_breaks_is_replaced_and_one_that_cannot_be_removed_is_named_without_a_traceback(tmp_path):
    def run(number):
        if number == 2:
            raise LabUnusable("processes survive SIGKILL")
        time.sleep(0.01)
        return Outcome(), number

    @contextlib.contextmanager
    def open_lab(number, _user):
        yield SimpleNamespace(check=lambda *_: {}, run=lambda *_: run(number), switch_off=lambda: None)
        if number == 2:
            raise CopyLeft("Lab 2 is not gone yet.")

    script = Script(tmp_path, is_done=lambda script: 3 in script.labs)
    script.open_lab = open_lab
    assert script.run(2).warnings == ["Replacing lab 2: processes survive SIGKILL", "Lab 2 is not gone yet."]


def test_no_lab_works_beside_a_job_that_runs_alone(tmp_path, monkeypatch):
    def timed():
        began_s = time.monotonic()
        time.sleep(0.03)
        return Outcome(reason=f"{began_s} {time.monotonic()}")

    monkeypatch.setitem(EPISODES, "is timed", timed)
    script = Script(tmp_path)
    spans = []
    alone = itertools.cycle([False, False, False, True])
    script.is_done = lambda _script: len(spans) >= 12
    script.next_job = lambda *_: Job("is timed", {}, None, RunOptions(runs_alone=next(alone)))
    script.record = lambda job, one, _lab: spans.append(
        (*map(float, one.reason.split()), job.options.runs_alone)
    )
    script.run(3)
    assert sum(span[2] for span in spans) >= 2
    for one, other in itertools.pairwise(sorted(spans)):
        assert one[1] <= other[0] or not (one[2] or other[2])


def test_a_job_that_runs_alone_is_offered_again_if_its_only_copy_cannot_be_switched_off(tmp_path):
    @contextlib.contextmanager
    def open_lab(number, _user):
        switch_off = give_up if number == 2 else lambda: None
        yield SimpleNamespace(
            check=lambda *_: {}, run=lambda _job: (Outcome(), number), switch_off=switch_off
        )

    script = Script(tmp_path, "passes")
    script.open_lab = open_lab
    script.next_job = lambda *_: Job("passes", {}, None, RunOptions(runs_alone=True))
    assert script.run(2, in_copies=True).labs == {3}


def test_the_work_learns_that_a_lab_needs_a_reset_after_a_failure(tmp_path, monkeypatch):
    def next_job(_running, needs_reset):
        asked.append(needs_reset)
        return Job(next(names, "passes"), {}, None, chain=9)

    monkeypatch.setitem(EPISODES, "fails", lambda: Outcome(failures={"outage": "It was too long."}))
    asked = []
    names = iter(["passes", "fails"])
    script = Script(tmp_path, is_done=lambda _script: len(asked) >= 4)
    script.next_job = next_job
    script.run()
    assert asked == [False, False, True, False]


def test_a_machine_that_starves_a_single_lab_gets_one_warning(tmp_path, monkeypatch):
    monkeypatch.setitem(EPISODES, "is starved", lambda: flat_outcome(starvation="It waited."))
    (warning,) = Script(tmp_path, "is starved", "is starved").run().warnings
    assert warning.startswith("This machine cannot carry even one lab")


def labs_after(room, *outcomes, left_s=1000.0):
    for outcome in outcomes:
        room.note(outcome)
    labs = 1
    while (wanted := room.wanted(labs, True, left_s)) > labs:
        labs = wanted
    return wanted


def test_a_twin_gets_as_many_copies_as_its_cpu_time_and_the_work_allow_but_none_before_an_episode():
    assert labs_after(TwinRoom(8, 2, is_given=True)) == 1
    assert labs_after(TwinRoom(8, 2, is_given=True), flat_outcome(lab_share=0.9)) == 8
    by_share = [
        labs_after(TwinRoom(8, 2, False), flat_outcome(lab_share=share)) for share in (0, 0.1, 0.25, 0.9)
    ]
    assert by_share == [8, 7, 3, 1]
    assert labs_after(TwinRoom(8, 2, False), Outcome(), left_s=80) == 2
    assert labs_after(TwinRoom(8, 2, False), flat_outcome(cold_start={"problem": "its load fails"})) == 2


def test_copies_come_one_at_a_time_and_only_the_first_before_a_boot_has_shown_what_they_cost():
    room = TwinRoom(8, 3, is_given=False, boots_at_once=True)
    assert labs_after(room, Outcome()) == 2
    room.note(flat_outcome(boot={}))
    assert (room.wanted(2, False, 1000), room.wanted(2, True, 1000)) == (2, 3)
    broken = {"part": "web/app", "kind": "server down", "words": "", "is_certain": True}
    assert labs_after(room, flat_outcome(boot={"missing": [broken]})) == 3


def test_a_deployment_that_fails_later_in_the_first_lab_leaves_the_work_to_the_copies(tmp_path):
    class FirstLabFails(Script):
        has_worked_since = False

        @contextlib.contextmanager
        def open_lab(self, number, _user):
            jobs = []

            def run(job):
                jobs.append(job)
                if number == 1 and len(jobs) > 1:
                    raise DeploymentFailed("a task has failed")
                return Outcome(), number

            yield SimpleNamespace(check=lambda *_: {}, run=run, switch_off=lambda: None)

        def left_s(self):
            return 0 if self.has_worked_since else 1000

        def next_job(self, _running, _needs_reset):
            return Job("passes", {}, None)

        def record(self, _job, _outcome, _number):
            self.has_worked_since = bool(self.warnings)

    assert FirstLabFails(tmp_path).run(2).warnings == ["Going on without lab 1: a task has failed"]
    with pytest.raises(DeploymentFailed):
        FirstLabFails(tmp_path).run(1)


def test_the_work_ends_once_the_deployment_has_failed_in_two_labs_in_a_row(tmp_path):
    class AllLabsFail(Script):
        has_result = False

        @contextlib.contextmanager
        def open_lab(self, number, _user):
            def run(job):
                if job.name == "resets":
                    raise DeploymentFailed(f"a task has failed in lab {number}")
                return Outcome(), number

            yield SimpleNamespace(check=lambda *_: {}, run=run, switch_off=lambda: None)

        def left_s(self):
            return 1000

        def next_job(self, running, _needs_reset):
            return None if running else Job("resets" if self.has_result else "passes", {}, None)

        def record(self, _job, _outcome, _number):
            self.has_result = True

    script = AllLabsFail(tmp_path)
    with pytest.raises(DeploymentFailed):
        script.run(2)
    assert len(script.warnings) == 1


@pytest.mark.parametrize(("waited", "labs"), [(0.0, 8), (0.1, 5), (0.3, 2), (0.6, 1)])
def test_a_copy_is_added_only_while_the_present_labs_hardly_wait(waited, labs):
    assert labs_after(TwinRoom(8, 2, is_given=False), flat_outcome(waited=waited)) == labs


def test_starved_episodes_take_copies_away_and_calm_ones_bring_them_back():
    room = TwinRoom(4, 2, is_given=False)
    assert labs_after(room, *[flat_outcome(starvation="It waited.")] * 2) == 2
    assert labs_after(room, *[Outcome()] * 4) == 3
    assert labs_after(room, *[Outcome()] * 40) == 4


def test_only_one_lab_on_two_processors_has_a_turn_and_an_interrupt_ends_the_wait(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _pid: {0, 1})
    with taking_turn(tmp_path, lambda: True) as first, taking_turn(tmp_path, lambda: True) as second:
        assert (first, second) == (True, False)
    with taking_turn(tmp_path, lambda: True) as later:
        assert later


@pytest.mark.parametrize(
    ("idle_share", "labs", "wanted"), [(0.95, 1, 3), (0.2, 2, 3), (0.1, 3, 3), (0.01, 3, 2), (0.0, 1, 1)]
)
def test_labs_are_added_where_there_is_room_and_rest_on_a_starved_machine(idle_share, labs, wanted):
    assert labs_for(idle_share, labs) == wanted


def test_two_processors_carry_several_small_labs_but_only_one_large_one():
    assert [labs_on_processors(hosts, 2) for hosts in (2, 4, 9, 40)] == [6, 4, 1, 1]
