# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`--build` runs the first program that works, after it has checked every `build`."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.origin import find
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, members, write_compose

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


def built_on(base):
    return {"image": None, "build": {"additional_contexts": {"below": f"service:{base}"}}}


def test_a_base_is_built_first_even_if_it_has_no_replicas(install):
    install(docker=RECORDS)
    write_compose(
        main_db=built_on("app"), app=built_on("base"), base={"image": None, "build": ".", "scale": 0}
    )
    convert(build=True)
    calls = Path("calls").read_text().splitlines()
    assert [call.split()[2] for call in calls] == ["--tag=shop-base", "--tag=shop-app", "--tag=shop-main_db"]
    assert "--build-context=below=docker-image://shop-base " in calls[1]


@pytest.mark.parametrize(("base", "message"), [("app", "a cycle"), ("migrate", "'migrate'")])
def test_a_base_that_cannot_be_built_first_is_refused(install, base, message):
    write_compose(app=built_on(base))
    with pytest.raises(InputError, match=f"additional_contexts: given {message}"):
        convert(build=True)


@pytest.mark.parametrize("policy", ["always", "missing"])
def test_a_named_image_is_pulled_with_a_warning_until_it_is_built(install, project, policy):
    write_compose(app={"image": "localhost:5000/app:1", "build": ".", "pull_policy": policy})
    assert any("is not built, so it is pulled" in warning for warning in convert())
    install(skopeo="true")
    assert find(members()["app"].container, project).name == "docker://localhost:5000/app:1"
    install(docker="true")
    assert find(members()["app"].container, project).store == "docker"


@pytest.mark.parametrize("keys", [{"image": None}, {"image": "app", "pull_policy": "build"}])
def test_any_other_image_must_be_built(install, keys):
    write_compose(app={"build": ".", **keys})
    with pytest.raises(InputError, match="is not built; add --build"):
        convert()
