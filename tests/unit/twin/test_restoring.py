# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""When a restore is enough, and when a twin gets its playbooks again."""

from __future__ import annotations

import itertools
import math
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import run_folders
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.twin_reset import TwinReset
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Hosts, Settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import (
    HELPED,
    REDEPLOYED,
    Outcome,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import holders, restoring
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import (
    DeployedHost,
    DeployedState,
    Lack,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.kept import changes_since
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.restoring import LoadTry, Restorer
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey, Unit
from ansible_collections.foundation.testbed.tests.support.outcomes import flat_outcome

FLOATING = "10.0.0.10"
UNITS = [
    {"name": "app.service", "file_state": "disabled"},
    {"name": "spare.service", "state": "inactive", "sub_state": "dead"},
]


def never():
    return False


class Site:
    """One host that gives these `answers`, and the restorer of its twin."""

    def __init__(self, folder, has_disks=True):
        ready = {"ports": [80], "addresses": [FLOATING]}
        self.answers = {"survey": {"units": UNITS, **ready}, "start_site": ready, "try_load": {"error": ""}}
        self.held = iter(())
        self.asked = []
        self.disks = mock.Mock() if has_disks else None
        self.settings = Settings("t")
        self.name = "web"
        hosts = Hosts({"web": self}, mock.Mock(), lambda: b"agent")
        loads = [LoadTry("web", "site", ["true"], {})]
        self.restorer = Restorer(folder, "sum", hosts, ["web"], self.disks, {}, [FLOATING], loads)

    def ask(self, task, arguments):
        self.asked.append((task, arguments))
        if task == "addresses":
            return {"addresses": next(self.held, [FLOATING])}
        return self.answers[task]

    def restore(self):
        """Return why the playbooks must run after a boot."""
        if obstacle := self.restorer.boot():
            return obstacle
        self.restorer.start_units()
        lack = self.restorer.await_deployed(never)
        return lack.words if lack else ""

    @property
    def first_start(self):
        request = next(arguments for task, arguments in self.asked if task == "start_site")
        return request["wanted"], request["unwanted"]


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setattr(restoring, "HEALTH_S", 0.0)
    monkeypatch.setattr(restoring, "HEALTH_AFTER_PLAYBOOKS_S", 0.0)
    monkeypatch.setattr(restoring, "CHAIN_S", 0.0)
    monkeypatch.setattr(holders, "SETTLED_S", 0.0)
    return Site(tmp_path)


@pytest.mark.parametrize(
    ("unit", "started", "stopped"),
    [
        (Unit(name="app.service", file_state="disabled"), True, False),
        (Unit(name="app.timer", sub_state="waiting"), True, False),
        (Unit(name="nftables.service", sub_state="exited", is_one_shot=True), True, False),
        (Unit(name="firewalld.service", file_state="disabled"), True, False),
        (Unit(name="job.service", state="activating", sub_state="start", is_one_shot=True), False, False),
        (Unit(name="packagekit.service", file_state="static"), False, False),
        (Unit(name="on-demand.service", is_triggered=True), False, False),
        (Unit(name="run-u1.service", is_transient=True), False, False),
        (Unit(name="standby.service", state="inactive", sub_state="dead"), False, True),
        (Unit(name="setup.service", state="inactive", sub_state="dead", is_one_shot=True), False, False),
        (Unit(name="crashed.service", state="failed", sub_state="failed"), False, False),
    ],
    ids=lambda value: getattr(value, "name", ""),
)
def test_a_restore_starts_what_ran_and_stops_what_was_left_stopped(unit, started, stopped):
    host = DeployedHost.of(Survey(units=[unit]))
    assert (bool(host.started), bool(host.stopped)) == (started, stopped)


def test_a_healthy_site_needs_no_playbooks(site):
    assert site.restorer.keep() == ""
    assert site.restore() == ""
    site.disks.restore.assert_called_once()
    assert site.first_start == (["app.service"], ["spare.service"])


@pytest.mark.parametrize(("time_to_serve_s", "is_restored"), [(0, False), (60, True)])
def test_a_single_point_has_its_time_to_serve_after_a_restore_too(site, time_to_serve_s, is_restored):
    site.restorer.keep()
    site.restorer.time_to_serve_s = time_to_serve_s
    problems = iter(["status 503"])
    site.restorer.load_problem = lambda: next(problems, "")
    assert (site.restore() == "") == is_restored


@pytest.mark.parametrize(("held_up_s", "stopped"), [(0, ["broken"]), (60, [])])
def test_a_late_site_stops_the_units_that_had_failed_unless_a_tier_has_them(
    site, monkeypatch, held_up_s, stopped
):
    monkeypatch.setattr(restoring, "HELD_UP_S", held_up_s)
    failed = [
        Unit(name=name, state="failed", sub_state="failed") for name in ("broken.service", "own.service")
    ]
    site.answers["survey"]["units"] = [*UNITS, *(unit.model_dump() for unit in failed)]
    site.restorer.keep()
    site.settings.units.append("own.service")
    site.restore()
    assert [request["unwanted"] for task, request in site.asked if task == "start_site"][-1] == stopped


def test_a_unit_of_a_tier_is_started_even_if_it_was_down_after_the_deployment(site):
    site.restorer.keep()
    site.settings.units.append("spare.service")
    site.restore()
    assert site.first_start == (["app.service", "spare.service"], [])


@pytest.mark.parametrize(
    ("task", "answer", "reason"),
    [
        ("start_site", {"waiting": ["app.service"]}, "app.service does not run on web"),
        ("start_site", {"unhealthy": ["no\x1bquorum"]}, "web is not healthy: no"),
        ("start_site", {"ports": []}, "nothing listens on port 80 of web"),
        ("start_site", {"addresses": []}, f"no host has the floating address {FLOATING}"),
        ("start_site", {"ports": "many"}, "web: its answer has an unexpected form"),
        ("start_site", {"unreachable": True, "msg": "no route"}, "web: no route"),
        ("try_load", {"error": "exit status 22"}, "its load fails: exit status 22"),
    ],
)
def test_a_restored_site_that_lacks_something_needs_the_playbooks(site, task, answer, reason):
    site.restorer.keep()
    site.answers[task] = site.answers[task] | answer
    problem = site.restore()
    assert problem.startswith(reason)
    assert problem.isprintable()


def test_a_restore_ends_only_when_the_floating_address_has_stopped_moving(site, monkeypatch):
    clock = mock.Mock(monotonic=mock.Mock(side_effect=itertools.count(0, 0.5)))
    monkeypatch.setattr(holders, "time", clock)
    monkeypatch.setattr(holders, "SETTLED_S", 2.0)
    site.restorer.keep()
    site.held = iter([[FLOATING], [FLOATING], [], [FLOATING], [FLOATING], []])
    assert site.restore() == ""
    assert list(site.held) == []


def test_after_the_playbooks_a_port_that_has_not_come_back_is_no_problem(site):
    site.restorer.keep()
    site.answers["start_site"] = {"ports": [], "addresses": [FLOATING]}
    assert site.restorer.await_health(never) == ""


def test_virtual_machines_get_their_units_started_and_then_the_playbooks(tmp_path):
    site = Site(tmp_path, has_disks=False)
    assert site.restorer.keep() == ""
    assert site.restorer.is_current()
    assert site.restore() == "only containers keep a copy of their disks"
    assert site.first_start == (["app.service"], [])


def test_without_a_copy_of_every_disk_none_is_restored(site):
    assert site.restore() == "the lab has no copy of its deployed disks"
    site.restorer.keep()
    site.disks.exist.return_value = False
    assert site.restore() == "the lab has no copy of its deployed disks"
    assert not site.restorer.is_current()
    site.disks.restore.assert_not_called()


def test_a_copy_that_fails_is_reported_and_does_not_fail_the_deployment(site):
    site.disks.keep.side_effect = LabError("no space left")
    assert site.restorer.keep() == "the deployed disks were not copied: no space left"
    assert site.restore() == "the deployed disks were not copied: no space left"
    site.disks.restore.assert_not_called()


def test_the_state_of_another_version_of_the_repository_is_not_current(site):
    site.restorer.keep()
    assert site.restorer.is_current()
    site.restorer.checksum = "other"
    assert not site.restorer.is_current()


def test_between_episodes_the_site_must_serve_and_nothing_is_started(site):
    assert site.restorer.serves(never)
    site.answers["try_load"] = {"error": "refused"}
    assert not site.restorer.serves(never)
    assert {task for task, _arguments in site.asked} == {"try_load"}


@pytest.mark.parametrize(
    ("now", "changes"),
    [
        (("sum", []), []),
        (("other", []), ["repository"]),
        (("sum", ["web"]), ["image"]),
    ],
)
def test_a_kept_state_says_what_has_changed_since_its_deployment(now, changes):
    assert list(changes_since(DeployedState(checksum="sum", hosts={}), *now)) == changes


COLD = Lack("app does not run on web", "web")


@pytest.fixture
def twin_reset(tmp_path):
    def make(lack=None, interrupted=never):
        site = SimpleNamespace(
            is_current=mock.Mock(return_value=True),
            boot=mock.Mock(return_value=""),
            reboot=mock.Mock(),
            switch_off=mock.Mock(return_value=True),
            start_units=mock.Mock(),
            restore_folders=mock.Mock(side_effect=sorted),
            await_unaided=mock.Mock(return_value=[]),
            await_deployed=mock.Mock(return_value=lack),
            await_health=mock.Mock(return_value=""),
        )
        playbooks = mock.Mock()
        return TwinReset(site, playbooks, interrupted, tmp_path), site, playbooks

    return make


def completed(twin):
    outcome = Outcome()
    twin.complete(outcome, took_s=math.inf)
    return outcome


def test_an_episode_after_a_good_restore_gets_no_remark(twin_reset):
    twin, _site, playbooks = twin_reset()
    assert twin.reset("site", {}) == []
    assert twin.is_only_restored
    assert completed(twin) == flat_outcome(cold_start={})
    playbooks.assert_not_called()


def test_only_the_episode_for_which_the_playbooks_ran_gets_the_remark_and_the_failed_cold_start(twin_reset):
    twin, _site, playbooks = twin_reset(COLD)
    assert twin.reset("site", {"a": 1}) == []
    playbooks.assert_called_once_with("site", {"a": 1})
    outcome = completed(twin)
    assert outcome.remarks == {REDEPLOYED: "the restored site is not healthy: app does not run on web."}
    assert outcome.site.cold_start.host == "web"
    assert completed(twin) == Outcome()


def test_a_unit_that_has_failed_in_any_lab_gets_its_folders_and_each_episode_until_the_next_boot_says_so(
    twin_reset,
):
    twin_reset()[0].boots.ask_for_help(["web/app"])
    twin, _site, playbooks = twin_reset()
    assert twin.reset("site", {}) == []
    first, second = completed(twin), completed(twin)
    assert first.site.cold_start.was_helped
    assert (second.site.helped, list(second.remarks)) == (["web/app"], [HELPED])
    playbooks.assert_not_called()
    twin.boot_unaided()
    assert completed(twin) == Outcome()


def test_a_site_that_its_folders_do_not_help_gets_the_playbooks(twin_reset):
    twin, site, playbooks = twin_reset(COLD)
    twin.boots.ask_for_help(["web/app"])
    twin.reset("site", {})
    assert (site.await_deployed.call_count, playbooks.call_count) == (1, 1)
    assert list(completed(twin).remarks) == [REDEPLOYED]


def test_the_folders_of_the_deployment_come_back_with_their_modes_but_not_those_of_containers(tmp_path):
    before = tmp_path / "before"
    for path in ("app/cache", "app/job.lock", "runc/container", "kept"):
        (before / path).mkdir(parents=True)
    (before / "app").chmod(0o2750)
    (before / "link").symlink_to("app")
    after = tmp_path / "after"
    (after / "kept").mkdir(parents=True)
    folders = run_folders.list_folders(before)
    created = run_folders.create_missing([*folders, folders[0] | {"path": "../outside"}], after)
    assert created == [str(after / "app"), str(after / "app/cache")]
    assert run_folders.list_folders(after)[0] == folders[0]


def test_the_boot_of_a_state_that_the_repository_has_outdated_is_no_cold_start(twin_reset):
    twin, site, _playbooks = twin_reset(COLD)
    site.is_current.return_value = False
    twin.reset("site", {})
    assert completed(twin).site.cold_start is None


@pytest.mark.parametrize(("has_survived_one", "waits"), [(False, 0), (True, 1)])
def test_no_lab_waits_for_a_site_that_has_failed_two_cold_starts_and_survived_none(
    twin_reset, has_survived_one, waits
):
    for lack in (COLD, None, COLD) if has_survived_one else (COLD, COLD):
        twin_reset(lack)[0].reset("site", {})
    twin, site, playbooks = twin_reset(COLD)
    twin.reset("site", {})
    assert site.await_deployed.call_count == waits
    playbooks.assert_called_once()


@pytest.mark.parametrize("how", ["has_just_booted", "is_just_deployed"])
def test_a_new_copy_is_booted_only_for_its_second_reset(twin_reset, how):
    twin, site, _playbooks = twin_reset()
    setattr(twin, how, True)
    twin.reset("site", {})
    site.boot.assert_not_called()
    twin.reset("site", {})
    site.boot.assert_called_once()


def test_an_idle_copy_is_switched_off_once_and_then_boots_again(twin_reset):
    twin, site, _playbooks = twin_reset()
    assert not twin.switch_off()  # the user's own twin
    twin.is_copy = True
    twin.has_just_booted = True
    assert twin.switch_off()
    twin.reset("site", {})
    assert (site.switch_off.call_count, site.boot.call_count, twin.is_off) == (1, 1, False)


def test_a_refused_episode_gets_the_playbooks_once_and_no_second_restore(twin_reset):
    twin, site, playbooks = twin_reset()
    twin.distrust("a check is violated.")
    twin.reset("site", {})
    site.boot.assert_not_called()
    assert not twin.is_only_restored
    twin.reset("site", {})
    playbooks.assert_called_once()


def test_an_interrupt_is_no_failed_cold_start_and_skips_the_playbooks(twin_reset):
    twin, _site, playbooks = twin_reset(COLD, interrupted=lambda: True)
    assert twin.reset("site", {}) == ["it was interrupted"]
    assert completed(twin) == Outcome()
    playbooks.assert_not_called()


@pytest.mark.parametrize(("lack", "is_stopped", "is_restored"), [(None, 0, 1), (COLD, 0, 0), (None, 1, 0)])
def test_the_last_reset_never_runs_the_playbooks_and_an_interrupt_skips_it(
    twin_reset, lack, is_stopped, is_restored
):
    twin, site, playbooks = twin_reset(lack)
    assert twin.reset_at_end(lambda: is_stopped) == is_restored
    assert site.boot.called != is_stopped
    playbooks.assert_not_called()


def test_the_last_reset_leaves_a_running_site_alone_that_is_known_not_to_boot(twin_reset):
    twin_reset()[0].boots.note_broken_unit()
    twin, site, _playbooks = twin_reset()
    assert not twin.reset_at_end(never)
    site.boot.assert_not_called()


def test_a_watched_boot_starts_no_unit_and_serves_as_the_next_reset_but_not_as_the_next_boot(twin_reset):
    twin, site, _playbooks = twin_reset()
    twin.has_just_booted = True
    twin.boot_unaided()
    assert (site.boot.call_count, site.start_units.call_count) == (0, 0)
    twin.boot_unaided()
    twin.reset("site", {})
    assert (site.boot.call_count, site.start_units.call_count) == (1, 1)


def test_a_fix_is_gone_after_the_next_reset(twin_reset):
    twin, site, _playbooks = twin_reset()
    twin.boot_unaided(change=lambda: "")
    twin.reset("site", {})
    assert (site.reboot.call_count, site.boot.call_count) == (1, 2)
