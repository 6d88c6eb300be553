# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How `testbed up` fills in `units`, and what it says about units that the user has written."""

from __future__ import annotations

import os
import random

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import units_key
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.open_line import (
    OPEN_UNITS,
    has_line,
    replace_content,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey, Unit

LINE = OPEN_UNITS.encode()
TIERS = {"lb": ["haproxy", "keepalived"], "db": ["postgresql@15-main"]}


@pytest.mark.parametrize("end", [b"\n", b"\r\n", b"\r"])
def test_the_untouched_line_is_replaced_and_all_other_bytes_stay(end):
    before = b"title: caf\xc3\xa9" + end
    after = b"# mine" + end + b"load: 'true'"
    filled = units_key.with_tiers(before + LINE + end + after, TIERS)
    assert filled.startswith(before)
    assert filled.endswith(end + after)
    assert len(filled.split(end)) == len(filled.splitlines())
    assert yaml.safe_load(filled)["units"] == TIERS
    assert not has_line(filled, OPEN_UNITS)


@pytest.mark.parametrize("content", [LINE, b"\xef\xbb\xbf" + LINE + b"\n", b"title: a\n" + LINE + b"  \n"])
def test_the_line_may_be_the_first_or_the_last(content):
    assert yaml.safe_load(units_key.with_tiers(content, TIERS))["units"] == TIERS


@pytest.mark.parametrize("line", [b"units: {}", b"units: []", b"# " + LINE, b"  " + LINE, LINE + b", but no"])
def test_any_other_line_is_the_users_own(line):
    content = b"title: a\n" + line + b"\n"
    assert not has_line(content, OPEN_UNITS)
    assert units_key.with_tiers(content, TIERS) == content


def test_names_stay_text_whatever_yaml_would_take_them_for():
    rng = random.Random(1)
    names = [
        "no",
        "1",
        "1.5",
        "10.0.0.1",
        "null",
        "1e3",
        "a" * 200,
        "x@y:1",
        r"a\x2db",
        "-",
        "2024-01-01",
        "0x1",
    ]
    for _ in range(100):
        tiers = {name: rng.sample(names, 3) for name in rng.sample(names, 3)}
        assert yaml.safe_load(units_key.with_tiers(LINE + b"\n", tiers)) == {"units": tiers}


def test_the_file_keeps_its_owner_and_mode_and_a_link_to_it(tmp_path):
    file = tmp_path / "real.yml"
    file.write_bytes(b"old")
    file.chmod(0o640)
    owner = (1234, 4321) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
    os.chown(file, *owner)
    (tmp_path / "system.yml").symlink_to(file)
    replace_content(tmp_path / "system.yml", b"new")
    status = file.stat()
    assert (file.read_bytes(), status.st_mode & 0o777, (status.st_uid, status.st_gid)) == (
        b"new",
        0o640,
        owner,
    )
    assert sorted(path.name for path in tmp_path.iterdir()) == ["real.yml", "system.yml"]


def test_nothing_is_said_if_the_tiers_list_each_service_even_by_an_alias():
    survey = Survey(
        units=[Unit(name="redis-server.service")], real_names={"redis.service": "redis-server.service"}
    )
    assert list(units_key.differences({"db": ["redis.service"]}, {"db": survey})) == []


@pytest.mark.parametrize(
    ("service", "socket", "proposed", "named"),
    [
        ({}, {}, ["app"], ["app"]),
        ({"state": "inactive", "sub_state": "dead"}, {}, ["app"], ["app"]),
        ({"is_of_package": True}, {}, ["app"], ["app"]),
        ({"is_of_package": True}, {"is_of_package": True}, [], ["app"]),
        ({}, {"starts_instances": True}, [], ["app.socket"]),
        ({}, {"is_touched": False}, [], []),
        ({"is_one_shot": True}, {}, [], []),
    ],
)
def test_what_a_socket_of_the_playbooks_starts_is_proposed_or_at_least_named(
    service, socket, proposed, named
):
    on_demand = {"is_triggered": True, "sockets": ["app.socket"], "file_state": "disabled"}
    survey = Survey(
        units=[Unit(name="app.service", **on_demand, **service), Unit(name="app.socket", **socket)]
    )
    assert (survey.unlisted([]), survey.left_out([])) == (proposed, named)
    assert len(list(units_key.differences({"web": []}, {"web": survey}))) == len(named)
    assert "app" not in survey.left_out(["app.service"])
    assert survey.disabled_services == []  # or it would be taken for a cluster manager's


def test_unlisted_services_and_units_that_do_not_exist_are_named_with_their_hosts():
    survey = Survey(units=[Unit(name="nginx.service")])
    unlisted, missing = units_key.differences({"a": ["ngnix.service"], "b": []}, {"a": survey, "b": survey})
    assert unlisted.startswith("No tier lists nginx on a and b.")
    assert missing.startswith("There is no unit ngnix.service on a.")


def test_a_rootless_container_outside_any_service_is_named_as_untested():
    (sentence,) = units_key.differences({"db": []}, {"db": Survey(units=[], rootless_users=["app"])})
    assert "app on db" in sentence
