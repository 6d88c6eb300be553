# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The containers of Docker and Podman as units: their names, owners, states and exits."""

from __future__ import annotations

import io
import json
import struct
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import container_watch
from ansible_collections.foundation.testbed.plugins.module_utils.faults._process_words import unit
from ansible_collections.foundation.testbed.plugins.module_utils.linux import (
    container_streams,
    engine_containers,
    service_units,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.container_units import (
    Starter,
    policies_started_by,
    states_of,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.engine_containers import (
    Client,
    Container,
    Published,
    engine_of,
    unit_name,
    waits_for,
    wall_ns,
)
from hypothesis import given
from hypothesis import strategies as st

ID = "a" * 64
API = "shop-api.docker.service"
COMPOSE = {
    "project": "shop",
    "service": "api",
    "project.working_dir": "/opt/shop",
    "project.config_files": "/opt/shop/compose.yml",
}
UP, STARTING, DOWN = Starter(True, False), Starter(False, True), Starter(False, False)


@pytest.fixture
def docker(tmp_path, monkeypatch):
    """Return a function that writes a container as Docker does."""
    for name in (
        "DOCKER_ROOT",
        "DOCKER_PID",
        "DOCKER_SETTINGS",
        "PODMAN_ROOT",
        "PROC",
        "OWNERS",
        "INSPECTED",
    ):
        monkeypatch.setattr(engine_containers, name, tmp_path / name)
    monkeypatch.setattr(engine_containers, "_owners", {})

    def write(own_id=ID, started="2027-01-01T00:00:00.5Z", root=tmp_path / "DOCKER_ROOT", labels=COMPOSE):
        folder = root / "containers" / own_id
        folder.mkdir(parents=True)
        config = {
            "ID": own_id,
            "Name": "/shop_api_1",
            "State": {"Running": True, "Pid": 7, "StartedAt": started},
            "Config": {
                "Env": ["PASSWORD=hunter2"],
                "AttachStdout": True,
                "Labels": {
                    "token": "hunter2",
                    **{f"com.docker.compose.{key}": labels[key] for key in labels},
                },
            },
            "MountPoints": {"/run/engine": {"Source": "/var/run/docker.sock", "RW": False}},
            "NetworkSettings": {
                "Ports": {
                    "80/tcp": [
                        {"HostIp": any_address, "HostPort": "8080"} for any_address in ("0.0.0.0", "::")
                    ]
                }
            },
        }
        (folder / "config.v2.json").write_text(json.dumps(config))
        (folder / "hostconfig.json").write_text('{"RestartPolicy": {"Name": "unless-stopped"}}')

    return write


def process(pid, group, *words):
    folder = engine_containers.PROC / str(pid)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "cgroup").write_text(f"0::{group}\n")
    (folder / "comm").write_text(f"{words[0]}\n")
    (folder / "cmdline").write_text("\0".join(words))
    (folder / "cwd").symlink_to("/")
    return folder


def test_a_read_only_socket_lets_a_container_control_its_engine(docker):
    docker()
    (container,) = engine_containers.containers()
    assert (container.controls_engine, container.writes_to) == (True, [])


def test_a_container_is_read_without_its_environment_and_its_other_labels(docker):
    docker()
    (container,) = engine_containers.containers()
    assert (container.unit, container.policy) == (API, "unless-stopped")
    assert container.published == [Published("tcp", "", 8080, 80)]
    assert "hunter2" not in repr(container)


def test_docker_s_own_folder_is_found_in_its_settings(docker, tmp_path):
    docker(root=tmp_path / "elsewhere")
    engine_containers.DOCKER_SETTINGS.write_text(json.dumps({"data-root": str(tmp_path / "elsewhere")}))
    assert list(engine_containers.named([API, "nginx.service"])) == [API]


@pytest.mark.parametrize(
    ("group", "pid"),
    [(f"/system.slice/docker-{ID}.scope", 7), (f"/docker/{ID}", 7), ("/system.slice/cron.service", 0)],
)
def test_a_recorded_process_counts_only_while_it_is_in_the_container(docker, group, pid):
    docker()
    process(7, group, "python")
    assert engine_containers.containers()[0].pid == pid
    assert engine_containers.unit_in(f"0::{group}\n") == (API if pid else "")


def test_while_a_container_is_replaced_the_newer_one_counts(docker):
    docker("f" * 64)
    docker(started="2027-01-02T00:00:00Z")
    assert engine_containers.named([API])[API].id == ID


def test_a_service_keeps_its_container_after_its_client_was_killed(docker):
    docker(labels={})
    client = process(5, "/system.slice/shop.service", "docker", "run", "--name=shop_api_1", "image")
    assert engine_containers.containers()[0].unit == "shop.service"
    (client / "comm").unlink()
    engine_containers._owners.clear()
    assert engine_containers.containers()[0].unit == "shop.service"


def test_a_list_of_services_and_containers_is_answered_in_its_order(docker, monkeypatch):
    docker()
    process(7, f"/docker/{ID}", "python")

    def systemd(*arguments):
        blocks = [f"Id={name}\nActiveState=active\n" for name in arguments[arguments.index("--") + 1 :]]
        return service_units.subprocess.CompletedProcess(arguments, 0, "\n".join(blocks), "")

    monkeypatch.setattr(service_units, "_run", systemd)
    names = ["a.service", API, "gone.docker.service", "docker.service"]
    states = service_units.show(names)
    assert [state.name for state in states] == names
    assert (states[1].main_pid, states[3].dependents) == (7, (API,))


@pytest.mark.parametrize(
    ("command", "waits"),
    [
        ("docker run --rm --name api image", True),
        ("docker run --rm image", True),
        ("docker run --rm --name other image", False),
        ("docker run --name api image serve -d /data", True),
        ("docker start -a api", True),
        ("docker start api", False),
        ("docker rm -f api", False),
        ("docker exec api sh", False),
        ("docker compose up", True),
        ("docker-compose -f compose.yml up", True),
        ("docker-compose -f other.yml up", False),
        ("docker compose up -d", False),
    ],
)
def test_only_a_command_in_the_foreground_owns_a_container(command, waits):
    container = Container("docker", ID, "api", "image", COMPOSE, is_attached=True)
    assert waits_for(Client("shop.service", command.split(), "/opt/shop"), container) == waits


@given(st.from_regex(r"[A-Za-z0-9][^\0]{0,30}", fullmatch=True), st.sampled_from(["docker", "podman"]))
def test_any_container_s_name_can_be_given_as_a_unit(name, engine):
    full = unit_name(engine, f"x{name}", {})
    assert unit(full.removesuffix(".service")) == full and engine_of(full) == engine


def test_only_a_further_replica_has_a_number():
    names = [unit_name("docker", "any", {**COMPOSE, "container-number": number}) for number in "12"]
    assert names == [API, "shop-api-2.docker.service"]


@given(st.integers(10**9, 2 * 10**9), st.integers(0, 10**9 - 1))
def test_a_time_is_read_with_any_number_of_digits(seconds, nanoseconds):
    fraction = f".{nanoseconds:09}".rstrip("0").rstrip(".")
    stamp = datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%S")
    assert wall_ns(f"{stamp}{fraction}Z") == seconds * 10**9 + nanoseconds
    assert wall_ns(f"{stamp}{fraction}+01:00") == (seconds - 3600) * 10**9 + nanoseconds


@pytest.mark.parametrize(
    ("recorded", "starter", "state"),
    [
        ({"policy": "always", "is_meant_to_run": True}, UP, "activating"),
        ({"policy": "always", "is_meant_to_run": True}, DOWN, "inactive"),
        ({"policy": "always"}, STARTING, "activating"),
        ({"policy": "no", "is_meant_to_run": True}, STARTING, "inactive"),
        ({"policy": "unless-stopped", "was_stopped": True, "status": 137}, STARTING, "inactive"),
        ({"policy": "on-failure"}, STARTING, "inactive"),
        ({"policy": "on-failure", "status": 1}, STARTING, "activating"),
        ({"policy": "on-failure", "status": 1}, UP, "failed"),
        ({"engine": "podman", "policy": "unless-stopped"}, Starter(False, True, ("always",)), "inactive"),
        ({"engine": "podman", "policy": "unless-stopped"}, STARTING, "activating"),
    ],
)
def test_a_container_without_a_process_is_starting_only_if_its_engine_will_start_it(recorded, starter, state):
    assert states_of(replace(Container("docker", ID, "api"), **recorded), False, "", starter)[0] == state


@pytest.mark.parametrize(
    ("filters", "policies"),
    [
        ("--filter restart-policy=always", ("always",)),
        ("--filter should-start-on-boot=true", ("always", "unless-stopped")),
        ("--filter restart-policy=always -f restart-policy=unless-stopped", ("always", "unless-stopped")),
        ("", ("always",)),
    ],
)
def test_the_filters_of_podmans_unit_say_which_policies_cover_a_boot(filters, policies):
    shown = f"ExecStart={{ path=/usr/bin/podman ; argv[]=/usr/bin/podman start --all {filters} ; pid=0 }}"
    assert policies_started_by(shown) == policies


def notes(*events, name=API):
    return [
        {"unit": name, "container": ID, "action": action, "wall_ns": place, "t_s": t_s, "number": number}
        for place, (t_s, action, number) in enumerate(events)
    ]


@pytest.mark.parametrize(
    ("events", "asked"),
    [
        ([(1, "die", 137)], [False]),
        ([(1, "kill", 15), (11, "die", 137)], [True]),
        ([(1, "die", 0), (1.1, "stop", 0)], [True]),
        ([(1, "die", 139), (9, "stop", 0)], [False]),
        ([(1, "kill", 1), (5, "die", 139)], [False]),
        (
            [
                (1, "kill", 15),
                (2, "die", 0),
                (2, "stop", 0),
                (3, "start", 0),
                (3, "restart", 0),
                (5, "die", 139),
            ],
            [True, False],
        ),
    ],
)
def test_an_exit_is_asked_for_only_by_its_own_stop(events, asked):
    assert [ended["asked"] for ended in container_watch.exits_in(notes(*events))] == asked


def test_podman_s_restart_by_policy_excuses_no_later_crash():
    looping = [(1, "die", 137), (1, "restart", 0), (1, "start", 0), (2, "die", 137)]
    replaced = [
        (3, "start", 0),
        (4, "restart", 0),
        (5, "die", 137),
        (5, "start", 0),
        (7, "die", 137),
        (7, "remove", 0),
    ]
    ends = container_watch.exits_in(notes(*looping, *replaced, name="db.podman.service"))
    assert [ended["asked"] for ended in ends] == [False, False, True, True]


@pytest.mark.parametrize(
    ("command", "waits"), [("run -d --name db redis", False), ("run --name db redis -d", True)]
)
def test_podman_s_own_option_tells_a_detached_start(command, waits):
    container = Container("podman", ID, "db", "docker.io/library/redis:7", is_attached=True)
    assert waits_for(Client("db.service", ["podman", *command.split()], "/"), container) == waits


@pytest.mark.parametrize(
    ("events", "how"),
    [
        ([(1, "die", 0)], (None, None, "success")),
        ([(1, "die", 3)], ("exited", 3, "exit-code")),
        ([(1, "die", 255)], ("exited", 255, "exit-code")),
        ([(1, "die", 139)], ("exited", 139, "signal")),
        ([(1, "oom", 0), (1, "die", 137)], ("exited", 137, "oom-kill")),
    ],
)
def test_an_exit_that_was_noted_twice_has_systemd_s_form_once(events, how):
    (ended,) = container_watch.exits_in(2 * notes(*events))
    assert (ended.get("code"), ended.get("status"), ended["result"]) == how


def test_an_end_without_an_event_is_explained_only_by_docker_s_own():
    before = {"t_s": 0, "running": {"docker.service": "one"}}
    assert container_watch.is_explained(API, before, {"running": {"docker.service": "two"}}, [])
    assert not container_watch.is_explained(API, before, before, [{"unit": "other", "at_s": 1}])


@given(st.lists(st.binary(max_size=20)))
def test_docker_s_joined_stream_gives_each_message(messages):
    stream = io.BytesIO(b"".join(struct.pack(">BxxxI", 1, len(one)) + one for one in messages))
    assert list(container_streams.frames_in(stream)) == messages


def test_the_log_of_a_replaced_container_is_kept_and_no_line_comes_twice(docker, tmp_path, monkeypatch):
    docker()
    start_ns = 1_800_000_000 * 10**9
    written = [(start_ns, b"old\n# end of the log\n"), (start_ns + 1, b"new\n")]
    shown = written[:1]
    monkeypatch.setattr(
        container_streams,
        "log_lines",
        lambda _one, since_ns, _follows: [one for one in shown if one[0] >= since_ns],
    )
    list(container_watch.log_of(tmp_path, API, start_ns))
    shown = written[1:]
    list(container_watch.log_of(tmp_path, API, start_ns))
    texts = [line.partition(b": ")[2] for line in container_watch.log_of(tmp_path, API, start_ns)]
    assert texts == [b"old # end of the log\n", b"new\n"]


def test_a_stopped_docker_is_not_started_through_its_socket(monkeypatch):
    inactive = container_streams.subprocess.CompletedProcess("systemctl", 3)
    monkeypatch.setattr(container_streams.subprocess, "run", lambda *_words, **_keys: inactive)
    monkeypatch.setattr(container_streams.socket, "socket", None)
    with pytest.raises(OSError, match="does not run"):
        list(container_streams.events("docker", 1))
