# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The HTTP client claims no more than it knows: about errors with status 200, and behind a proxy."""

from __future__ import annotations

import json
import socket
import subprocess
import time
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.roles.observer.files.client_http import error_in
from ansible_collections.foundation.testbed.tests.support.own_files import SYSTEM, send, write_system
from hypothesis import given
from hypothesis import strategies as st

READ = {"path": "/", "value": ".value"}
WRITE, CAS = ("write", "k", 1), ("cas", "k", [1, 2])
SCAFFOLD = yaml.safe_load((Path(__file__).parents[3] / "examples/roles/kv/system.yml").read_text())["client"]
NGINX = Path(__file__).parents[3] / ".venv/bin/nginx"  # from bin/setup
CONFIGURATION = """
daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off; client_body_temp_path t; proxy_temp_path t;
  fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
  upstream both { server 127.0.0.1:%d; server 127.0.0.1:%d; }
  server { listen 127.0.0.1:%d; location / { proxy_pass http://both; } }
}
"""


def describe(ports, operation, **keys):
    operations = {"read": READ, **{f: {"method": "POST", "path": "/", **operation} for f in ("write", "cas")}}
    write_system(ports=ports, client={"type": "http", "operations": operations, **keys})


@pytest.mark.parametrize(
    ("answer", "operation", "keys", "outcome"),
    [
        ('{"results": [{"error": "database is locked"}]}', {}, {}, "info"),
        ('{"results": [{"rows_affected": 1}]}', {}, {}, "ok"),
        ('{"error": "leadership lost"}', {}, {}, "info"),
        ('{"error": null, "errors": []}', {}, {}, "ok"),
        ("no error", {}, {}, "ok"),
        ('{"error": "none"}', {}, {"errors_at": []}, "ok"),
        ('{"faults": ["full"]}', {}, {"errors_at": [".faults.0"]}, "info"),
        ("stored", {"pattern": "^stored"}, {}, "ok"),
        ("not stored", {"pattern": "^stored"}, {}, "info"),
        ("version 0", {"pattern": r"version (\d)"}, {}, "ok"),
        ('{"rows": 1}', {"value": ".rows", "pattern": "^1"}, {}, "ok"),
        ('{"rows": 0, "id": 1}', {"value": ".rows", "pattern": "1"}, {}, "info"),
    ],
)
def test_the_body_decides_whether_a_write_with_status_200_happened(http, answer, operation, keys, outcome):
    http.answer = answer
    describe(http.ports, operation, **keys)
    assert send(WRITE)[0].type == outcome and read_system(SYSTEM).warnings == []


def test_a_read_with_an_error_returns_no_value(http):
    http.answer = '{"value": null, "error": "no quorum"}'
    describe(http.ports, {})
    (done,) = send(("read", "k", None))
    assert done[:2] == ("fail", None) and done.error.startswith(".error in the answer: 'no quorum' (GET ")


def test_a_health_check_may_count_errors_and_match_the_whole_body(http):
    http.answer = '{"status": "up", "errors": 3}'
    health = {"path": "/", "pattern": "up"}
    write_system(ports=http.ports, client={"type": "http", "operations": {"health": health}})
    assert send(("health", "k", None))[0].type == "ok"


def test_a_refusal_can_be_in_the_body(http):
    http.answer = '{"error": "compare failed"}'
    cas = {"method": "POST", "path": "/", "refusal_patterns": {"compare failed": "mismatch"}}
    write_system(ports=http.ports, client={"type": "http", "operations": {"read": READ, "cas": cas}})
    assert send(CAS)[0][:3] == ("fail", [1, 2], "mismatch")


@given(st.recursive(st.none() | st.integers() | st.text(), st.lists, max_leaves=3), st.text())
def test_an_error_is_found_exactly_if_it_is_not_empty(error, text):
    paths = [".error", ".results.0.error"]
    assert bool(error_in(json.dumps({"results": [{"error": error}]}), paths)) == bool(error)
    assert not error_in(json.dumps({"value": text}), paths)


@pytest.mark.parametrize(
    ("method", "keys", "outcome"),
    [
        ("PUT", {}, "fail"),
        ("PUT", {"proxy_repeats": True}, "info"),
        ("POST", {"proxy_repeats": True}, "fail"),
    ],
)
def test_a_certain_failure_stands_unless_the_request_may_have_been_repeated(http, method, keys, outcome):
    http.status = 503
    describe(http.ports, {"method": method}, failures=[503], **keys)
    assert send(WRITE)[0].type == outcome


class Register:
    """The value that two servers share. A server that applies a `cas` drops the connection."""

    value = 1

    def respond(self, request):
        body = json.loads(request.body)
        if body["expected"] != self.value:
            return 409, "{}"
        self.value = body["value"]
        raise ConnectionAbortedError


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.fixture
def behind_nginx(http, other_http, tmp_path):
    """A register on two servers, with the `ports` of nginx in front of them."""
    register = Register()
    http.respond = other_http.respond = register.respond
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    register.ports = {"client": port}
    ports = http.ports["client"], other_http.ports["client"], port
    (tmp_path / "nginx.conf").write_text(CONFIGURATION % ports)
    with subprocess.Popen([NGINX, "-p", tmp_path, "-c", "nginx.conf", "-e", "stderr"]) as nginx:
        try:
            while not is_listening(port):
                assert nginx.poll() is None
                time.sleep(0.01)
            yield register
        finally:
            nginx.kill()


def send_cas(register, method, **keys):
    operations = {"read": READ, "cas": SCAFFOLD["operations"]["cas"] | method}
    write_system(ports=register.ports, client=SCAFFOLD | {"operations": operations, **keys})
    return send(CAS)[0]


def test_a_cas_that_nginx_has_repeated_is_unknown(behind_nginx):
    done = send_cas(behind_nginx, {"method": "PUT"})
    assert (behind_nginx.value, done.type) == (2, "info")
    assert done.error.startswith("mismatch, but a proxy may have repeated the PUT")


def test_a_user_who_denies_the_repetition_gets_the_refusal(behind_nginx):
    assert send_cas(behind_nginx, {"method": "PUT"}, proxy_repeats=False).type == "fail"


def test_nginx_does_not_repeat_the_cas_of_the_scaffold(behind_nginx):
    done = send_cas(behind_nginx, {})
    assert done.type == "info" and done.error.startswith("status 502 (POST ") and behind_nginx.value == 2
    assert send(CAS)[0][::2] == ("fail", "mismatch")
