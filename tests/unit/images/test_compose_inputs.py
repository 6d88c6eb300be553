# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files and variables behind the keys of Compose 2, which the installed Compose may lack."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.compose_inputs import (
    Inputs,
    interpolate,
    referenced,
)
from hypothesis import given
from hypothesis import strategies as st

COMPOSE = """
x-shared: &shared {MERGED: }
include:
  - one/compose.yaml
  - {path: [two.yaml, compose.yaml], project_directory: home, env_file: two.env}
services:
  a:
    environment: {<<: [*shared], SET: 1}
    env_file: !override [{path: long.env, required: false}]
"""


def test_includes_anchors_tags_and_long_forms_are_followed(project):
    Path("one").mkdir()
    Path("compose.yaml").write_text(COMPOSE)
    Path("one/compose.yaml").write_text("services: {b: {env_file: $INNER}}")
    Path("one/.env").write_text("INNER='inner.env' # a comment")
    Path("two.yaml").write_text('services: {c: {env_file: c.env, user: "\\x24ESCAPED"}}')
    inputs = Inputs([project / "compose.yaml"])
    expected = [
        "one/compose.yaml",
        "one/.env",
        "one/inner.env",
        "two.yaml",
        "two.env",
        "home/c.env",
        "long.env",
    ]
    assert {project / name for name in expected} <= inputs.files
    assert inputs.names == {"MERGED", "INNER", "ESCAPED"} and not inputs.unchecked


def test_files_that_cannot_be_checked_are_noted(project):
    Path("compose.yaml").write_text("include: ['oci://127.0.0.1:1/shop', large.yaml, anchors.yaml]")
    Path("large.yaml").write_text("#" * 2**21)
    Path("anchors.yaml").write_text("{x-a: &a 1, x-b: &a 2}")  # valid, but not for PyYAML
    assert Inputs([project / "compose.yaml"]).unchecked == {"a remote file", "large.yaml", "anchors.yaml"}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("$A/${A}", "a/a"),
        ("${E:-x}${E-y}${N-z}", "xz"),
        ("${A:+x}${E:+y}${E+z}", "xz"),
        ("${N:-${A:?no}}", "a"),
    ],
)
def test_a_path_is_interpolated_by_composes_rules(text, expected):
    assert interpolate(text, {"A": "a", "E": ""}) == expected


@given(st.text("$A{}:-/"))
def test_escaped_text_and_values_are_never_interpolated(text):
    escaped = text.replace("$", "$$")
    assert interpolate(escaped, {}) == interpolate("$A", {"A": text}) == text and not referenced(escaped)
