# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""In an ordinary lab, network faults also cover multicast, and addresses that the inventory lacks."""

from __future__ import annotations

import pytest
from fault_lab import put
from support import ROOT, ad_hoc, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
WAYS = {"first", "second", "multicast"}


def heard(lab):
    """Return the ways on which n2 hears n1 within the next second."""
    lines = lab.on("n2", ": > /run/heard; sleep 1; cat /run/heard").splitlines()
    return {line.split()[1] for line in lines if line.startswith("n1 ")}


@pytest.fixture
def sending(whole):
    """The lab, in which n1 sends to two addresses of n2, and to a multicast group."""
    first = whole.on("n2", "hostname -I").split()[0]
    second = first.rpartition(".")[0] + ".200"
    whole.on("n2", f"ip address add {second}/32 dev host0")
    for node, ways in (("n2", ""), ("n1", f"first={first} second={second} multicast=239.1.1.1")):
        put(whole, node, "/run/beacon.py", (ROOT / "tests/support/beacon.py").read_bytes())
        whole.on(node, f"systemd-run --collect --unit beacon python3 /run/beacon.py {node} /run/heard {ways}")
    yield whole
    for node in ("n1", "n2"):
        whole.on(node, "systemctl stop beacon; rm /run/beacon.py /run/heard")
    whole.on("n2", f"ip address delete {second}/32 dev host0")


@pytest.mark.parametrize(
    ("module", "arguments", "passing"),
    [
        ("link", "loss=100", set()),
        ("link", "loss=100 peers=n2", {"multicast"}),
        ("partition", "shape=alone", set()),
        ("partition", "peers=n3", WAYS),
    ],
)
def test_only_what_the_evidence_names_reaches_a_peer(sending, module, arguments, passing):
    wait_until(lambda: heard(sending) == WAYS, "n2 hears n1")
    try:
        evidence = ad_hoc(sending, "n1", module, f"{arguments} for=10m")["evidence"]
        assert heard(sending) == passing
        assert ("stays_open" in evidence) == bool(passing)
    finally:
        ad_hoc(sending, "n1", module, "state=absent")
    wait_until(lambda: heard(sending) == WAYS, "n2 hears n1 again")
