# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A Compose file that may send secrets to nodes is accepted with a warning that shows no value."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.from_compose import (
    ComposeRequest,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_system import new_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system

SECRET = "hunter2 'x y'"
FILES = "nodes get values from files that are private or outside the project: "
VARIABLES = "nodes get variables of this machine's environment: "
MOUNTS = "bind mounts copy what may have secrets to nodes: "


@pytest.fixture(autouse=True)
def inner_project(project, monkeypatch):
    write({"outside.env": "A=hunter2", "base.yml": "services: {base: {environment: {A: hunter2}}}"})
    (project / "shop").mkdir()
    monkeypatch.chdir(project / "shop")
    monkeypatch.setenv("XDG_CACHE_HOME", str(project / "cache"))


def write(files):
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).symlink_to(content) if isinstance(content, Path) else Path(name).write_text(content)


def warnings_of(services, file="compose.yaml", **options):
    """Return the warnings of `testbed new`, which must also be those of `testbed up`."""
    services = {name: {"image": "oci:a", **keys} for name, keys in services.items()}
    write({file: (json.dumps if file.endswith("json") else yaml.safe_dump)({"services": services})})
    warnings = []
    write(new_files("own", Path.cwd(), None, ComposeRequest([file], warn=warnings.append, **options)))
    assert read_system("own").warnings == warnings and "hunter2" not in str(warnings)
    return [line.removeprefix(f"{file}: ").partition(";")[0] for line in warnings]


def test_files_from_outside_are_named_however_they_are_reached():
    write({
        ".env": "UP=..", "link.env": Path("../outside.env"), "../other.env": "", "../third.env": "",
        "sub/near.yml": "services: {near: {env_file: ../../third.env}}", "inventories/lab/a.env": "",
    })  # fmt: skip
    services = {
        "a": {"env_file": ["link.env", "${UP}/other.env", "inventories/lab/a.env"]},
        "b": {"extends": {"file": "../base.yml", "service": "base"}},
        "c": {"extends": {"file": "sub/near.yml", "service": "near"}},
    }
    assert warnings_of(services) == [
        f"{FILES}../base.yml, ../other.env, ../third.env, inventories/lab/a.env, "
        "link.env (a link to ../outside.env)"
    ]


def test_the_controllers_variables_are_named_however_they_are_reached(monkeypatch):
    names = ["BARE", "BRACED", "IN_DOT_ENV", "IN_FILE", "LISTED", "MAPPED", "OVERRIDDEN", "PLAIN"]
    for name in names:
        monkeypatch.setenv(name, f"{SECRET} {name}")
    write({".env": "OVERRIDDEN=1\nCOPY=${IN_DOT_ENV}", "a.env": "BARE\nB=${IN_FILE}"})
    services = {
        "a": {"environment": ["LISTED", "A=${OVERRIDDEN}$COPY"], "command": "echo $PLAIN ${BRACED:-x}"},
        "b": {"environment": {"MAPPED": None}, "env_file": "a.env"},
    }
    assert warnings_of(services) == [VARIABLES + ", ".join(names)]


def test_an_ordinary_file_gives_no_warning(monkeypatch):
    for name, value in {
        "PWD": str(Path.cwd()),
        "LANG": "C",
        "TAG": "17",
        "DATA": "conf",
        "UNUSED": "17",
    }.items():
        monkeypatch.setenv(name, value)
    write({
        "deploy/.env": "TAG=17\nWORD=hello", "a.env": "# $UNUSED\nA=1",
        "deploy/conf/inventories/models.py": "",
        "deploy/conf/module/.git": "gitdir: x", "deploy/conf/link": Path("../../.git"), ".git/config": "",
    })  # fmt: skip
    keys = {
        "environment": ["WORD", "LANG=C", "TAG", "HERE=${PWD}"],
        "command": "echo $$HOME $$UNUSED",
        "env_file": "${NO_SUCH_VARIABLE:-../a.env}",
        "volumes": ["${PWD}/deploy/${DATA}:/srv"],
    }
    assert warnings_of({"a": keys}, "deploy/compose.yaml") == []


@pytest.mark.parametrize(
    ("source", "named"),
    [
        ("./inventories", "inventories"),
        ("./inventories/lab/vault.yml", "inventories/lab/vault.yml"),
        ("./.git", ".git"),
        ("./link", ".git"),
        ("./vendor", "vendor/lib/.git"),
        (".", "ops/inventories, vendor/lib/.git"),
    ],
)
def test_a_mount_of_a_private_folder_is_named(source, named):
    files = [
        ".git/config",
        "vendor/lib/.git/config",
        "inventories/lab/vault.yml",
        "ops/inventories/a/cluster.yml",
    ]
    write(dict.fromkeys(files, SECRET) | {"link": Path(".git")})
    assert warnings_of({"a": {"volumes": [f"{source}:/data"]}}, "compose.json") == [MOUNTS + named]


def test_what_copy_from_names_gives_no_warning():
    write({".git/config": ""})
    keys = {"env_file": "../outside.env", "volumes": ["./.git:/git"]}
    assert warnings_of({"a": keys}, copy_from=["../outside.env", ".git"]) == []
