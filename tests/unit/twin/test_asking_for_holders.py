# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A run asks the nodes who holds a floating address, and not the controller."""

from pathlib import Path

import yaml

PLAYBOOK = Path(__file__).parents[3] / "playbooks/run_scenario.yml"


def test_the_play_that_compiles_a_scenario_leaves_the_nodes_their_own_connection():
    compiling = next(play for play in yaml.safe_load(PLAYBOOK.read_text()) if "tasks" in play)
    assert "foundation.testbed.compile" in compiling["tasks"][0]
    assert "connection" not in compiling
