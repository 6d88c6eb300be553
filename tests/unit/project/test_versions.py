# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The collection, its changelog and its plugins agree about versions."""

from __future__ import annotations

import re
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.version import VERSION

ROOT = Path(__file__).parents[3]


def test_every_version_is_a_release_and_the_collection_is_the_newest():
    releases = list(yaml.safe_load((ROOT / "changelogs/changelog.yaml").read_text())["releases"])
    texts = (path.read_text() for path in ROOT.glob("plugins/*/*.*"))
    assert {version for text in texts for version in re.findall(r"version_added: (\S+)", text)} <= {*releases}
    assert yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"] == releases[-1] == VERSION
