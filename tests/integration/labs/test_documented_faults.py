# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every example of a fault in the docs is proved in a whole scenario, on all the nodes that it names."""

from __future__ import annotations

import shutil

import calling
import leases
import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class, fault_kinds
from ansible_collections.foundation.testbed.tests.support.documented_faults import documented, in_sequence
from support import HERE, Lab, deployed, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
# Containers have no kernel of their own; tests/integration/machines/test_vm.py has these faults.
NEEDS_A_KERNEL = ("step", "skew", "strobe", "panic")
# tests/integration/twin/test_interface_down.py has this fault type.
NEEDS_A_TWIN = "interface"
# Without netem, a process delays the packets, and a busy machine makes it late.
NEEDS_IDLE_CPUS = "link"


@pytest.fixture(scope="module")
def five(tmp_path_factory):
    folder = tmp_path_factory.mktemp("five")
    cluster = yaml.safe_load((HERE / "inventory/cluster.yml").read_text())
    cluster |= {"testbed_id": "idocs", "node_count": 5, "subnet": "10.77.18.0/24"}
    (folder / "cluster.yml").write_text(yaml.safe_dump(cluster))
    shutil.copytree(HERE / "inventory/group_vars", folder / "group_vars")
    with deployed(Lab(folder, tmp_path_factory.mktemp("runs"))) as lab:
        yield lab


def run(lab, conditions, **times):
    path = lab.runs_dir.with_name("documented.yml")
    path.write_text(yaml.safe_dump(in_sequence(conditions, **times)))
    return lab.playbook("run", "-e", f"scenario={path}")


def scenarios():
    """Yield the examples of each fault type; one that may leave its node broken gets its own run."""
    for kind in fault_kinds():
        if kind == NEEDS_A_TWIN:
            continue
        conditions = [each for each in documented(kind) if each.get("action") not in NEEDS_A_KERNEL]
        if fault_class(kind).corrupts_data({"action": ""}):
            yield from (pytest.param([each], id=f"{kind}-{n}") for n, each in enumerate(conditions))
        elif conditions:
            marks = [pytest.mark.alone] if kind == NEEDS_IDLE_CPUS else []
            yield pytest.param(conditions, id=kind, marks=marks)


@pytest.fixture(params=list(scenarios()))
def conditions(request, five):
    """The examples of one fault type. Those that name an application's call get one that n1 makes to n2."""
    examples = request.param
    callers = ("n2", "n1") if examples[0]["type"] == "call" else ()
    for node in callers:
        leases.prepare(five, node)
    yield [example | {"call": calling.CALL} if "call" in example else example for example in examples]
    for node in callers:
        leases.tidy(five, node)


def test_the_examples_of_a_fault_type_are_proved(five, conditions):
    for node in {node for each in conditions if "pattern" in each for node in each["nodes"]}:
        five.on(
            node, "systemd-run -p Restart=always bash -c 'exec -a \"java -cp x QuorumPeerMain\" sleep 900'"
        )
    timed = [
        {"for": "60s", **each} if "loss_burst" in each else each for each in conditions
    ]  # bursts are rare
    takes_down = fault_class(conditions[0]["type"]).may_take_down()
    outcome = run(five, timed, **({"for_s": 12, "pause_s": 10} if takes_down else {"pause_s": 6}))
    try:
        assert outcome.status in (0, 11), outcome.output[-4000:]
        faults = record(five.newest(), "results.json")["faults"]
        assert (
            len(faults) >= len(conditions) and [each["reason"] for each in faults if not each["proved"]] == []
        )
    finally:
        assert five.playbook("reset").status == 0


def test_the_examples_that_need_a_kernel_are_refused_with_the_reason(five):
    outcome = run(five, documented("clock"))
    assert outcome.status == 12 and "share the host's clock" in " ".join(outcome.output.split())
