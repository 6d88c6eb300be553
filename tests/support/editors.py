# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check files against the published schemas, as an editor does."""

from __future__ import annotations

import json
import re
from functools import cache
from pathlib import Path

import yaml
from jsonschema import Draft202012Validator

ROOT = Path(__file__).resolve().parents[2]


@cache
def validator(file):
    return Draft202012Validator(json.loads((ROOT / f"schemas/{file}.schema.json").read_bytes()))


def as_json(data):
    """Return data as an editor sees it: all keys are text."""
    return json.loads(json.dumps(data))


def fits(file, data):
    return validator(file).is_valid(as_json(data))


def assert_fits_linked_schemas(project, name):
    """Check that each file of `testbed new` links a schema inside the project, and fits it."""
    (cluster,) = project.glob(f"inventories/*{name}/cluster.yml")
    for path in (cluster, project / f"roles/{name}/system.yml", *project.glob(f"scenarios/{name}_*.yml")):
        link = re.match(r"# yaml-language-server: \$schema=(\.\./.*)\n", path.read_text())
        schema = (path.parent / link[1]).resolve()
        assert schema.is_relative_to(project.resolve())
        Draft202012Validator(json.loads(schema.read_bytes())).validate(
            as_json(yaml.safe_load(path.read_text()))
        )
