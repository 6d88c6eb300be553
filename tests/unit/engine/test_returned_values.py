# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A field that its task may not return would silently keep its default."""

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.answers import RETURNED
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import (
    BootFacts,
    HostFacts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.looks import Look
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import Readiness
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey

MODELS = {
    "survey": Survey,
    "describe": HostFacts,
    "after_boot": BootFacts,
    "start_site": Readiness,
    "look": Look,
}


@pytest.mark.parametrize("task", MODELS)
def test_every_field_of_an_answer_passes_the_filter(task):
    assert set(MODELS[task].model_fields) <= set(RETURNED[task])
