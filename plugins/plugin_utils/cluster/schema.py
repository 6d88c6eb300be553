# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The JSON Schema of `cluster.yml`. The models check the rules between keys."""

from __future__ import annotations

from ...module_utils.values import Schema
from ..inputs.forms import TEXT
from ..inputs.key_schema import allow_durations, allow_form, editor_schema, key_schema
from .description import Cluster


def cluster_schema() -> Schema:
    """Return the schema of `cluster.yml` for editors."""
    return editor_schema(cluster_keys(), "A cluster of the Foundation Testbed")


def cluster_keys() -> Schema:
    """Return the key schema of `cluster.yml`."""
    schema = key_schema(Cluster)
    latency = schema["$defs"]["NetworkLatency"]["properties"]
    allow_durations(latency, "min", "max")
    allow_form(latency["unit"], {**TEXT, "title": "a short unit such as `ms`"})
    return schema
