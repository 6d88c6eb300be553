# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`--build` runs the first program that works, after it has checked every `build`."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, write_compose

RECORDS = 'if [ "$1" = build ]; then echo "${0##*/} $*" >> calls; fi'


@pytest.fixture
def install(project, monkeypatch):
    """Return a function that puts scripts on an otherwise empty PATH."""
    (folder := project / "bin").mkdir()
    monkeypatch.setenv("PATH", str(folder))
    Path("Dockerfile").touch()

    def write(**scripts):
        for name, script in scripts.items():
            (folder / name).write_text(f"#!/bin/sh\n{script}\n")
            (folder / name).chmod(0o755)

    return write


def test_podman_builds_once_for_all_replicas_if_docker_has_no_daemon(install, project):
    install(docker="exit 1", podman=RECORDS, buildah=RECORDS)
    build = {"context": ".", "target": "last", "args": {"A": "1", "UNSET": None}}
    write_compose(app={"image": None, "scale": 2, "build": build})
    convert(build=True)
    flags = f"--tag=shop-app --file={project}/Dockerfile --target=last --build-arg=A=1"
    assert Path("calls").read_text() == f"podman build --format=docker --layers=false {flags} {project}\n"


@pytest.mark.parametrize(
    ("build", "message"),
    [
        ({"context": "/usr"}, "context: given '/usr'.*--copy-from"),
        ({"additional_contexts": {"more": "/usr"}}, "additional_contexts.more: given '/usr'.*--copy-from"),
        ({"dockerfile": "Other"}, "dockerfile: .*a path that exists"),
        ({"ssh": ["default"]}, "ssh: unknown key.*run: docker compose"),
    ],
)
def test_nothing_is_built_if_one_build_is_refused(install, build, message):
    install(docker=RECORDS)
    write_compose(main_db={"build": "."}, app={"build": build})
    with pytest.raises(InputError, match=f"services.app.build.{message}"):
        convert(build=True)
    assert not Path("calls").exists()


@pytest.mark.parametrize(
    ("scripts", "message"),
    [
        ({}, "apt-get install buildah"),
        ({"docker": 'echo no such base; [ "$1" != build ]'}, "app.build: docker failed.*\n  no such base"),
    ],
)
def test_a_build_that_fails_says_why(install, scripts, message):
    install(**scripts)
    write_compose(app={"build": "."})
    with pytest.raises(InputError, match=message):
        convert(build=True)


def test_the_option_warns_if_there_is_nothing_to_build(install):
    write_compose()
    assert "--build: has no effect, as no service has `build`" in convert(build=True)


def test_a_private_folder_in_the_context_is_named_unless_it_is_ignored(install):
    install(docker=RECORDS)
    for name in (".git", "runs"):
        Path(name).mkdir()
    Path(".dockerignore").write_text("**/.git\n")
    write_compose(app={"image": None, "build": "."})
    assert "may copy secrets from runs;" in convert(build=True)[0]
