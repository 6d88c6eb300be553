# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run one rehearsal in a twin, outside a grid."""

from __future__ import annotations

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from own_project import call


def rehearse(site, system, kind, status, longest_outage=None, **keys):
    """Return the results of a run with one rehearsal."""
    fault = {"type": "action", "name": f"rehearse_{kind}", "at": "5s", "for": "30m", **keys}
    scenario = {"name": kind, "system": system, "duration": "1820s", "conditions": [fault]}
    if longest_outage:
        scenario["success_criteria"] = {"longest_outage": longest_outage}
    (site / "rehearsal.yml").write_text(yaml.safe_dump(scenario))
    call(site, "run", "rehearsal.yml", status=status, timeout_s=1900)
    return Results.read(max((site / "runs").glob("*-rehearsal")))


def by_name(results):
    return {item.name: item for item in results.rehearsal.items}


def kinds(results):
    return {
        kind for judgement in results.judgements if judgement.verdict == "fail" for kind in judgement.kinds
    }
