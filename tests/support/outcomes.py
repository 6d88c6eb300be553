# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Outcomes for simulated campaigns, written with the flat fields of a line in `episodes.jsonl`."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.stored_episode import read_outcome


def flat_outcome(**fields):
    outcome = read_outcome(fields)
    parts = (outcome, outcome.explanations, outcome.site, outcome.search, outcome.machine)
    assert fields.keys() <= {name for part in parts for name in part.model_fields_set}
    return outcome
