# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""If a part of a load test dies, its data is missing, not zero."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from judging import judgements

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.safety]


def results_after(lab, command):
    """Return the results of a load test during which this command has run on its observer."""
    controller = lab.begin("two_generators")
    controller.wait_for(6)
    lab.on("observer1", command, check=False)
    outcome = controller.finish()
    assert outcome.status == 11, outcome.output[-3000:]
    return Results.read(controller.folder)


def test_a_killed_generator_is_named(lab):
    results = results_after(lab, "pkill -KILL -f 'agent load .* observer1-[1]$'")
    (lost,) = judgements(results, "load", "unknown")
    assert lost.doubt == Doubt.BAD_RECORD and "observer1-1" in lost.summary


def test_an_observer_that_is_switched_off_is_named(lab):
    try:
        results = results_after(lab, "systemd-run --on-active=1 systemctl poweroff --force --force")
        assert "observer1" in " ".join(results.reasons)
    finally:
        assert lab.playbook("provision").status == 0
