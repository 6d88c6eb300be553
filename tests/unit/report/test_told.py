# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A story shows the request behind a violated check."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.focus import Focus
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.told import command_behind

COMMANDS = {
    number: SimpleNamespace(value={"id": f"3fa94c1e-{number}", "status": 0, "output": output})
    for number, output in {1: "order 15 costs 20", 12: "order 150 costs 20"}.items()
}


@pytest.mark.parametrize(
    ("found", "number"), [("3fa94c1e-12", 12), ("15", 1), ("20", None), ("77b0d2aa-1", None)]
)
def test_a_command_is_known_by_its_id_or_by_what_only_it_has_printed(found, number):
    operations = [SimpleNamespace(value=None), *COMMANDS.values()]
    assert command_behind(operations, found, Focus({}, [found]).is_named_in) is COMMANDS.get(number)
