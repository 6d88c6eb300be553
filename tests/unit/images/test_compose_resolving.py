# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The testbed takes the same files and profiles as `docker compose` in the file's folder."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, members, write_yaml

pytestmark = pytest.mark.usefixtures("project")


def test_profiles_come_from_the_env_file():
    write_yaml(db1={}, db2={"profiles": ["ha"]}, debug={"profiles": ["debug"]})
    Path(".env").write_text("COMPOSE_PROFILES='ha,other'")
    convert("compose.yaml")
    assert list(members()) == ["db1", "db2"]


def test_files_come_from_the_env_file_beside_the_given_one():
    Path("app").mkdir()
    write_yaml("app/compose.yaml", db={})
    write_yaml("app/more.yaml", cache={})
    write_yaml("app/compose.override.yaml", unused={})
    Path("app/.env").write_text("COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=compose.yaml,more.yaml")
    convert("app/compose.yaml")
    assert list(members()) == ["cache", "db"]


def test_a_file_that_compose_would_read_instead_is_named():
    write_yaml(db={})
    write_yaml("more.yaml", cache={})
    Path(".env").write_text("COMPOSE_FILE=more.yaml")
    assert convert("compose.yaml") == ["compose.yaml: the testbed ignores more.yaml of COMPOSE_FILE"]


def test_an_override_may_have_another_stem():
    write_yaml(db={})
    write_yaml("docker-compose.override.yml", db={"environment": {"SYNC": "on"}})
    convert("compose.yaml")
    assert members()["db"].container.environment == {"SYNC": "on"}


def test_a_file_with_only_profiles_names_them():
    write_yaml(db1={"profiles": ["ha"]}, db2={"profiles": ["x"]})
    with pytest.raises(InputError, match=r"--profile.*: ha, x"):
        convert("compose.yaml")


def test_an_error_names_the_file_that_has_the_value():
    write_yaml(db={"volumes": ["/etc/passwd:/a"]}, app={"volumes": ["/a"]})
    write_yaml("compose.override.yaml", db={"volumes": ["/b"]}, app={"volumes": ["/etc/group:/b"]})
    with pytest.raises(InputError) as error:
        convert("compose.yaml")
    assert [each.split(": ")[0] for each in error.value.problems] == [
        "compose.override.yaml:4",
        "compose.yaml:8",
    ]
