# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A process fault has ended only when systemd has nothing left to stop for it."""

from dataclasses import replace
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _process_units
from ansible_collections.foundation.testbed.plugins.module_utils.linux.service_units import UnitState

RUNNING = UnitState("", "loaded", "active", "running", 7, 0, "a", 1.0, job=False)
WAITING = replace(RUNNING, job=True)
STOPPING = replace(WAITING, active="deactivating", sub="stop")
STARTING = replace(WAITING, active="activating", sub="start")
UNDO = {"units": {"engine.service": True}, "dependents": ["stack.service"]}


def recovery(engine, stack, others=(), pending=(), is_last_look=False):
    states = {"engine.service": engine, "stack.service": stack}
    with (
        mock.patch.object(_process_units.service_units, "show", lambda names: [states[one] for one in names]),
        mock.patch.object(_process_units, "managed_units", set),
    ):
        return _process_units.recovery_of(UNDO, others, pending, is_last_look)


@pytest.mark.parametrize(
    ("engine", "stack", "is_stopping"),
    [
        (RUNNING, RUNNING, False),
        (STARTING, STARTING, False),
        (WAITING, RUNNING, True),
        (RUNNING, STOPPING, True),
    ],
)
def test_a_unit_that_is_up_may_still_have_its_stop_ahead(engine, stack, is_stopping):
    assert recovery(engine, stack) == (True, is_stopping)


def test_a_dependent_that_another_fault_stops_is_not_waited_for():
    other = {"hold": True, "units": {"stack.service": True}}
    assert recovery(RUNNING, STOPPING, [other]) == (True, False)


@pytest.mark.parametrize(("invocation", "is_up"), [("a", True), ("b", False)])
def test_a_unit_that_still_waits_for_its_first_restart_is_rid_of_the_fault(invocation, is_up):
    waiting = replace(RUNNING, active="activating", sub="auto-restart", main_pid=0, invocation=invocation)
    assert recovery(waiting, RUNNING) == (False, False)
    assert recovery(waiting, RUNNING, pending=["a"]) == (is_up, False)


@pytest.mark.parametrize("step", ["start-pre", "start"])
def test_a_unit_whose_start_outlasts_the_wait_is_rid_of_the_fault(step):
    forking = replace(STARTING, sub=step, main_pid=0)
    assert recovery(forking, RUNNING) == (False, False)
    assert recovery(forking, RUNNING, is_last_look=True) == (True, False)
    failed = replace(forking, active="failed", sub="failed")
    assert recovery(failed, RUNNING, is_last_look=True) == (False, False)
