# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Processes of a real system are killed, paused and kept down, and everything is reverted."""

from __future__ import annotations

import shlex

import pytest
from fault_lab import install_agent, stage, unchanged
from support import wait_until

pytestmark = pytest.mark.lab

# systemd's states of a stopped unit; one that was killed may count as failed.
DOWN = ("inactive", "failed")

NODE, UNIT = "n1", "etcd.service"
STOP = {"action": "stop", "hold": True}
IGNORES_SIGTERM = "ExecStart=env --ignore-signal=TERM sleep infinity"


@pytest.fixture(scope="module")
def node(lab):
    """A node with this checkout's agent; the tests must leave it unchanged."""
    install_agent(lab, NODE)
    with unchanged(lab, NODE):
        yield lab


def process(start_s, end_s, **program):
    program = program if "pattern" in program else {"units": [UNIT], **program}
    return {"type": "process", "start_s": start_s, "end_s": end_s, "node": program}


def main_pid(lab):
    return int(lab.on(NODE, f"systemctl show -P MainPID {UNIT}"))


def state(lab, pid):
    return lab.on(NODE, f"ps -o state= -p {pid}", check=False).strip()


def active(lab):
    return lab.on(NODE, f"systemctl is-active {UNIT}", check=False).strip()


def proof(ledger, fault="process-1"):
    """Return the fault's last evidence, after checking that it held and left nothing."""
    own = [entry for entry in ledger if entry["fault"] == fault]
    errors = [entry for entry in own if entry["event"] == "error"]
    assert not errors, errors
    held = [entry for entry in own if entry["event"] == "evidence"]
    (gone,) = [entry for entry in own if entry["event"] == "gone"]
    assert all(entry["present"] for entry in held), held
    assert gone["traces"] == [] and gone["probe_passed"], gone
    return held[-1]


def test_one_after_the_other_on_a_running_system(node):
    """Kill, pause and crash loop of one unit, beside faults on a pattern and on a missing unit."""
    node.on(NODE, "nohup sleep 4711 >/dev/null 2>&1 & echo")
    pid = main_pid(node)
    staged = stage(
        node,
        NODE,
        [
            process(1, 5, action="kill"),
            process(6, 11, action="pause"),
            process(12, 15, action="crash_loop", interval_s=1.0),
            process(1, 3, action="kill", pattern="sleep 47[0-9]1"),
            process(1, 3, action="kill", units=["etc.service"]),
            process(16, 18, action="restart"),
        ],
    )
    staged.wait_for(7)
    second = main_pid(node)
    assert second not in (0, pid) and state(node, second) == "T"
    ledger = staged.finish()

    killed = proof(ledger, "process-1")
    assert [result["pid"] for result in killed["processes"]] == [pid]
    assert killed["effective"] and killed["units"][UNIT]["restarts"] == 1
    assert killed["units"][UNIT]["back_s"] >= 1.0  # etcd's unit has RestartSec=1

    paused = proof(ledger, "process-2")
    assert paused["effective"] and paused["looks"]["some_running"] <= 2
    assert [result["pid"] for result in paused["processes"]] == [second]

    looped = proof(ledger, "process-3")
    assert looped["rounds"] >= 3 and looped["hit"] >= 1 and looped["processes"][0]["pid"] == second

    by_pattern = proof(ledger, "process-4")
    assert (by_pattern["hit"], by_pattern["without_unit"], by_pattern["units"]) == (1, 1, {})

    (check,) = [entry for entry in ledger if entry["fault"] == "process-5" and entry["event"] == "check"]
    assert check["reasons"] == [
        "unit: given 'etc.service'; allowed: etcd.service (did you mean 'etcd.service'?)"
    ]
    assert proof(ledger, "process-6")["effective"]
    assert active(node) == "active"


@pytest.mark.slow
def test_a_unit_that_is_held_stays_down_whoever_starts_it_until_the_last_fault_ends(node):
    staged = stage(
        node,
        NODE,
        [process(1, 8, action="kill", hold=True), process(2, 14, action="terminate", hold=True)],
    )
    staged.wait_for(3)
    node.on(NODE, f"systemctl start {UNIT}", check=False)
    assert active(node) in DOWN
    staged.wait_for(9)
    assert active(node) in DOWN
    ledger = staged.finish()
    assert all(proof(ledger, fault)["guarded"] for fault in ("process-1", "process-2"))
    wait_until(lambda: active(node) == "active", "it runs again")
    assert "foundation-testbed" not in node.on(NODE, f"systemctl cat {UNIT}")


@pytest.mark.slow
@pytest.mark.safety
def test_somebody_who_lets_it_go_on_takes_the_proof_away(node):
    staged = stage(node, NODE, [process(1, 8, action="pause")])
    staged.wait_for(3)
    node.on(NODE, f"systemctl kill --signal=SIGCONT {UNIT}")
    held = [entry for entry in staged.finish() if entry["event"] == "evidence"]
    assert any(entry["set_going"] and not entry["present"] for entry in held), held


@pytest.mark.slow
@pytest.mark.safety
def test_the_agents_death_brings_everything_back(node):
    child = int(node.on(NODE, "nohup sleep 4712 >/dev/null 2>&1 & echo $!"))
    staged = stage(
        node,
        NODE,
        [process(1, 30, action="kill", hold=True), process(1, 30, action="pause", pattern="sleep 4712")],
    )
    staged.wait_for(2)
    assert active(node) in DOWN and state(node, child) == "T"
    node.on(NODE, f"systemctl kill --signal=SIGKILL {staged.unit}")
    wait_until(lambda: (active(node), state(node, child)) == ("active", "S"), "all as before")
    node.on(NODE, f"kill {child}")


@pytest.fixture
def tidy_unit(node):
    """A unit that takes a moment to clean up after its server, and then notes how the server ended."""
    file = "/run/systemd/system/tidy.service"
    lines = [
        "[Unit]", "StartLimitIntervalSec=0", "[Service]", "ExecStart=sleep infinity", "Restart=always",
        "ExecStopPost=sh -c 'sleep 0.3; echo $EXIT_STATUS >> /run/tidied'",
    ]  # fmt: skip
    node.on(NODE, f"printf '%s\\n' {shlex.join(lines)} > {file}; touch /run/tidied; systemctl start tidy")
    yield "tidy.service"
    node.on(NODE, f"systemctl stop tidy; rm {file} /run/tidied; systemctl daemon-reload")


@pytest.mark.slow
@pytest.mark.parametrize("hold", [False, True])
def test_a_kill_spares_the_command_that_cleans_up_after_it(node, tidy_unit, hold):
    kills = [
        process(at_s, at_s + 1.5, action="kill", hold=hold, units=[tidy_unit]) for at_s in range(1, 24, 3)
    ]
    ledger = stage(node, NODE, kills).finish()
    assert node.on(NODE, "cat /run/tidied").split() == ["KILL"] * len(kills)
    for number in range(1, len(kills) + 1):
        killed = proof(ledger, f"process-{number}")
        assert (killed["hit"], killed["effective"]) == (1, True)


@pytest.fixture
def start_units(node):
    """A function that starts units for one test, given their lines by name, and returns the names."""
    started = []

    def start_units(units):
        started.extend(units)
        for name, lines in units.items():
            node.on(NODE, f"printf '%s\\n' {shlex.join(lines)} > /run/systemd/system/{name}")
        node.on(NODE, f"systemctl start {' '.join(units)}")
        return list(units)

    yield start_units
    names = " ".join(started)
    node.on(NODE, f"systemctl stop --no-block {names}; systemctl kill --signal=KILL {names}", check=False)
    node.on(NODE, f"systemctl stop {names}; cd /run/systemd/system; rm {names}; systemctl daemon-reload")
    node.on(NODE, f"systemctl reset-failed {names}", check=False)


@pytest.fixture
def slow_unit(start_units):
    """A unit that ignores SIGTERM, so that systemd kills it after 25 s."""
    return start_units({"slow.service": ["[Service]", IGNORES_SIGTERM, "TimeoutStopSec=25"]})[0]


@pytest.mark.slow
@pytest.mark.parametrize("program", [{"action": "terminate", "hold": True}, STOP, {"action": "restart"}])
def test_a_unit_that_is_slow_to_stop_proves_the_fault_and_runs_again(node, slow_unit, program):
    last = proof(stage(node, NODE, [process(1, 4, units=[slow_unit], **program)], pace=1).finish())
    assert (last["effective"], last["alive"], last["stopping"]) == (True, 1, [slow_unit])
    assert node.on(NODE, f"systemctl is-active {slow_unit}").strip() == "active"


@pytest.mark.slow
@pytest.mark.parametrize(("second_start", "is_proved"), [("sleep 60", True), ("false", False)])
def test_a_slow_start_ends_the_fault_but_a_failed_one_does_not(node, start_units, second_start, is_proved):
    before = f"ExecStartPre=sh -c 'mkdir /run/started-{is_proved} || {second_start}'"
    (unit,) = start_units({"again.service": ["[Service]", before, "ExecStart=sleep infinity"]})
    ledger = stage(node, NODE, [process(1, 4, units=[unit], action="kill")], pace=1).finish()
    node.on(NODE, f"rmdir /run/started-{is_proved}")
    assert [entry["probe_passed"] for entry in ledger if entry["event"] == "gone"] == [is_proved]


@pytest.mark.slow
def test_a_unit_that_is_still_stopping_at_the_end_runs_again_with_its_socket(node, start_units):
    lines = ["[Unit]", "Requires=late.socket", "[Service]", IGNORES_SIGTERM, "TimeoutStopSec=8"]
    socket, service = start_units({"late.socket": ["[Socket]", "ListenStream=@late"], "late.service": lines})
    proof(stage(node, NODE, [process(1, 4, units=[service], **STOP)], pace=1).finish())
    assert node.on(NODE, f"systemctl is-active {socket} {service}").split() == ["active", "active"]


@pytest.mark.slow
def test_a_stop_ends_a_unit_in_its_own_way(node, start_units):
    lines = [
        "[Service]",
        "ExecStart=sh -c 'sleep infinity & exec sleep infinity'",
        "ExecStop=cat /proc/${MAINPID}/comm",
        "SyslogIdentifier=orderly",
        "KillMode=process",
    ]
    (unit,) = start_units({"orderly.service": lines})
    last = proof(stage(node, NODE, [process(1, 4, units=[unit], **STOP)]).finish())
    assert (last["effective"], last["guarded"], last["hit"], last["alive"]) == (True, True, 2, 1)
    logged = node.on(NODE, "journalctl --sync; journalctl --output=cat --identifier=orderly")
    assert logged.split() == ["sleep"]  # the main process was still alive
    assert node.on(NODE, f"systemctl is-active {unit}").strip() == "active"


@pytest.fixture
def ordered_units(start_units):
    """Two units. systemd stops the first only after the second, which takes 6 s to clean up."""
    first = ["[Service]", "ExecStart=sleep infinity"]
    second = ["[Unit]", "After=first.service", *first, "ExecStopPost=sleep 6"]
    return start_units({"first.service": first, "second.service": second})


@pytest.mark.slow
@pytest.mark.parametrize("action", ["kill", "terminate", "stop"])
def test_units_run_again_although_the_stop_of_one_still_waits_at_the_heal(node, ordered_units, action):
    stage(node, NODE, [process(1, 3, action=action, hold=True, units=ordered_units)], pace=1).finish()
    wait_until(lambda: not node.on(NODE, "systemctl list-jobs --no-legend").strip(), "the last job")
    assert node.on(NODE, f"systemctl is-active {shlex.join(ordered_units)}").split() == ["active"] * 2


@pytest.mark.slow
@pytest.mark.parametrize("program", [STOP, {"action": "restart"}])
def test_a_fault_does_not_end_while_its_unit_waits_for_a_dependent_to_stop(node, start_units, program):
    server = ["[Service]", "ExecStart=sleep infinity"]
    dependent = ["[Unit]", "Requires=engine.service", "After=engine.service", *server, "ExecStop=sleep 15"]
    engine, stack = start_units({"engine.service": server, "stack.service": dependent})
    last = proof(stage(node, NODE, [process(1, 3, units=[engine], **program)], pace=1).finish())
    assert "deactivating" not in node.on(NODE, f"systemctl show -p ActiveState {engine} {stack}")
    assert last["stopping"] == [engine]


@pytest.mark.slow
def test_a_signal_that_is_ignored_proves_nothing_without_a_stop(node, slow_unit):
    last = proof(stage(node, NODE, [process(1, 4, action="terminate", units=[slow_unit])]).finish())
    assert not last["effective"] and "stopping" not in last
