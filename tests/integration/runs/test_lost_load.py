# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""If a part of a load test dies, its data is missing, not zero."""

from __future__ import annotations

import pytest
from support import record

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.safety]


def reasons_after(lab, command):
    """Return why a load test is inconclusive after this command has run on its observer."""
    controller = lab.begin("two_generators")
    controller.wait_for(6)
    lab.on("observer1", command, check=False)
    outcome = controller.finish()
    assert outcome.status == 11, outcome.output[-3000:]
    return " ".join(record(controller.folder, "results.json")["reasons"])


def test_a_killed_generator_is_named(lab):
    reasons = reasons_after(lab, "pkill -KILL -f 'agent load .* observer1-[1]$'")
    assert reasons.startswith("Generator observer1-1 left no record")
    assert "observer1-0" not in reasons and "Too little load" not in reasons


def test_an_observer_that_is_switched_off_is_named(lab):
    try:
        assert "observer1" in reasons_after(
            lab, "systemd-run --on-active=1 systemctl poweroff --force --force"
        )
    finally:
        assert lab.playbook("provision").status == 0
