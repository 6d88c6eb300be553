# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A deployed site that does not serve is given up early only if nothing in it is still starting."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.wholeness import Difference, Part
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployment_check import Sight
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Unit

DEAD = [("web1", Unit(name="app.service", state="failed"))]
LOOPING = [("web1", Unit(name="app.service", state="activating", sub_state="auto-restart"))]


def lost(*names):
    groups = (SimpleNamespace(name=f"web/{name}", unit=f"{name}.service") for name in names)
    return [Difference(group, Part.PORT, "80", ["web1"]) for group in groups]


@pytest.mark.parametrize(
    ("sight", "final_after_s"),
    [
        (Sight(DEAD, lost("app")), 10),
        (Sight(LOOPING, lost("app")), 30),
        (Sight([], lost("app"), {"web/app": ["9999"]}), 30),
        (Sight([], lost("app")), None),
        (Sight(LOOPING, lost("app", "slow")), None),
        (Sight(DEAD, lost()), None),
        (Sight(DEAD, None), None),
    ],
)
def test_the_wait_ends_early_only_for_a_port_whose_unit_has_failed_or_has_moved(sight, final_after_s):
    assert next((waited_s for waited_s in range(100) if sight.is_final(waited_s)), None) == final_after_s
