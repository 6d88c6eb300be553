# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `system.yml` says about exits reaches the plan, from which the judge reads it."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exit_rules import ExitRules
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for


def test_the_plan_has_the_exit_rules_of_its_system(project):
    rules = {"never_exits": True, "allowed_crashes": [{"by": "SIGSEGV"}]}
    assert plan_for(application(**rules)).exits == ExitRules(**rules)
