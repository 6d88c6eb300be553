# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power by Redfish, against a small TLS service: trust, power states, redirects and errors."""

from __future__ import annotations

import base64
import http.server
import json
import ssl
import subprocess
import threading
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.power import redfish
from ansible_collections.foundation.testbed.plugins.module_utils.power.redfish_tls import parse_fingerprint
from ansible_collections.foundation.testbed.plugins.module_utils.power.switches import switch_of
from hypothesis import given
from hypothesis import strategies as st

SYSTEMS = "/redfish/v1/Systems"
SYSTEM, TARGET = f"{SYSTEMS}/1", f"{SYSTEMS}/1/Actions/Reset"
LOGIN = "Basic " + base64.b64encode(b"u:secret").decode()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        service = self.server
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        service.requests.append((self.command, self.path))
        status, location, content = service.answers.get(self.path) or (200, "", service.act(self.path, body))
        self.send_response(status if self.headers["Authorization"] == LOGIN else 401)
        self.send_header("Location", location)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())

    def do_POST(self):
        self.do_GET()

    def log_message(self, *_arguments):
        pass


class Service(http.server.HTTPServer):
    """A Redfish service with one system, which goes through `states` and stays in the last one.

    `answers` replaces the answer of a path with a status, a location and some content.
    """

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Handler)
        self.states, self.kinds, self.answers, self.requests = ["On"], ["On", "ForceOff"], {}, []
        self.after = {"On": ["On"], "ForceOff": ["Off"]}
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(folder / "named.pem", folder / "key")
        self.socket = self.tls.wrap_socket(self.socket, server_side=True)
        login = {"switch": "redfish", "user": "u", "password": "secret"}
        self.power = {**login, "address": "127.0.0.1", "port": self.server_port, "ca": str(folder / "ca.pem")}

    def act(self, path, body):
        if body:
            self.states = [*self.after[json.loads(body)["ResetType"]]]
            return {}
        if path.rstrip("/") == SYSTEMS:
            return {"Members": [{"@odata.id": SYSTEM}]}
        reset = {"target": TARGET, "ResetType@Redfish.AllowableValues": self.kinds}
        state = self.states.pop(0) if self.states[1:] else self.states[0]
        return {"PowerState": state, "Actions": {"#ComputerSystem.Reset": reset}}

    def switch(self, **changes):
        settings = {"provider": "baremetal", "power": self.power | changes, "host": {"address": "192.0.2.11"}}
        return switch_of(LabPaths(Path("/nowhere"), "t"), "n1", settings)


def openssl(folder, words):
    return subprocess.check_output(["openssl", *words.split()], cwd=folder, text=True)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A plain authority, a certificate from it that names the address, and a self-signed one without it."""
    folder = tmp_path_factory.mktemp("tls")
    (folder / "names").write_text("subjectAltName=IP:127.0.0.1")
    openssl(folder, "req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.pem")
    openssl(folder, "req -x509 -newkey rsa:2048 -nodes -subj /CN=factory -keyout key -out factory.pem")
    openssl(folder, "req -new -key key -subj /CN=bmc -out request")
    openssl(folder, "x509 -req -in request -CA ca.pem -CAkey ca.key -extfile names -out named.pem")
    return folder


@pytest.fixture
def service(folder):
    with Service(folder) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def factory_fingerprint(service, folder):
    """Make the service present the self-signed certificate; returns its fingerprint as openssl prints it."""
    service.tls.load_cert_chain(folder / "factory.pem", folder / "key")
    return openssl(folder, "x509 -noout -fingerprint -sha256 -in factory.pem")


def test_redfish_cuts_the_power_and_switches_it_on(service):
    switch = service.switch()
    assert switch.running()
    switch.cut()
    assert not switch.running()
    switch.on({})
    switch.on({})
    assert switch.running()
    assert service.requests.count(("POST", TARGET)) == 2


def test_a_plain_authority_is_trusted_where_python_verifies_strictly(service, monkeypatch):
    create = ssl.create_default_context

    def as_in_python_3_13(cafile):
        tls = create(cafile=cafile)
        tls.verify_flags |= ssl.VERIFY_X509_STRICT
        return tls

    monkeypatch.setattr(ssl, "create_default_context", as_in_python_3_13)
    assert service.switch().running()


def test_a_certificate_that_does_not_name_the_address_is_trusted_by_its_fingerprint(
    service, factory_fingerprint
):
    service.switch(ca=None, fingerprint=factory_fingerprint).cut()
    assert service.states == ["Off"]


def test_every_connection_is_checked_against_the_fingerprint_before_the_password_is_sent(
    service, folder, factory_fingerprint
):
    switch = service.switch(ca=None, fingerprint=factory_fingerprint)
    assert switch.running()
    service.tls.load_cert_chain(folder / "named.pem", folder / "key")
    service.requests.clear()
    with pytest.raises(LabError, match=f"power.fingerprint: given {parse_fingerprint(factory_fingerprint)}"):
        switch.cut()
    assert service.requests == []


@pytest.mark.parametrize("ca", [None, "ca.pem", "factory.pem"])
def test_an_untrusted_certificate_gets_no_password_and_the_error_says_what_to_write(
    service, folder, factory_fingerprint, ca
):
    with pytest.raises(LabError, match="is not trusted") as error:
        service.switch(ca=ca and str(folder / ca)).running()
    assert f"write `fingerprint: {parse_fingerprint(factory_fingerprint)}`" in str(error.value)
    assert service.requests == []


@pytest.mark.parametrize(("key", "value"), [("ca", "/no/such"), ("fingerprint", "AB:CD")])
def test_an_authority_or_a_fingerprint_that_cannot_be_read_is_named(service, key, value):
    with pytest.raises(LabError, match=f"power.{key}: given '?{value}"):
        service.switch(**{key: value}).running()


@given(
    st.binary(min_size=32, max_size=32),
    st.sampled_from(["", "sha256 Fingerprint=", "SHA256 Fingerprint=", "sha256:", "SHA-256 "]),
    st.sampled_from(["", ":", " "]),
    st.sampled_from(["02x", "02X"]),
)
def test_a_fingerprint_is_read_in_every_form_that_people_paste(digest, prefix, separator, case):
    assert (
        parse_fingerprint(f"{prefix}{separator.join(format(one, case) for one in digest)}\n") == digest.hex()
    )


@given(st.binary(max_size=64).filter(lambda digest: len(digest) != 32).map(bytes.hex) | st.text() | st.none())
def test_anything_else_is_not_a_fingerprint(value):
    with pytest.raises(ValueError, match="allowed: the SHA-256 fingerprint"):
        parse_fingerprint(value)


def test_a_cut_lasts_until_the_system_is_off(service):
    service.after["ForceOff"] = ["PoweringOff", None, "Off"]
    service.switch().cut()
    assert service.states == ["Off"]
    assert service.requests[service.requests.index(("POST", TARGET)) + 1 :] == [("GET", SYSTEM)] * 3


@pytest.mark.parametrize("state", ["PoweringOff", None])
def test_a_system_in_between_is_switched_on_once_it_is_off(service, state):
    service.states = [state, "Off"]
    service.switch().on({})
    assert service.states == ["On"]


@pytest.mark.parametrize("state", ["PoweringOn", "Paused"])
def test_a_system_that_has_power_is_not_switched_on_again(service, state):
    service.states = [state]
    service.switch().on({})
    assert service.states == [state]


@pytest.mark.parametrize(("state", "words"), [("PoweringOff", "'PoweringOff'"), (None, "null"), ([], "..")])
def test_a_system_that_stays_in_between_is_neither_on_nor_off(service, monkeypatch, state, words):
    monkeypatch.setattr(redfish, "SETTLE_S", 0.0)
    service.states = [state]
    with pytest.raises(LabError, match=f"neither on nor off .* PowerState is {words}"):
        service.switch().running()


@pytest.mark.parametrize("status", [301, 302, 307, 308])
def test_a_redirect_within_the_service_repeats_the_request(service, status):
    service.answers[SYSTEMS] = (status, f"https://127.0.0.1:{service.server_port}{SYSTEMS}/", {})
    service.answers[TARGET] = (status, "Moved", {})
    service.switch().cut()
    assert ("POST", f"{SYSTEM}/Actions/Moved") in service.requests


def test_a_redirect_to_the_result_of_a_reset_does_not_repeat_it(service):
    service.answers[TARGET] = (303, SYSTEM, {})
    service.switch().controller.off()
    assert service.requests[-2:] == [("POST", TARGET), ("GET", SYSTEM)]


def test_a_redirect_to_another_service_gets_no_password(service, folder):
    with Service(folder) as other:
        service.answers[SYSTEMS] = (302, f"https://127.0.0.1:{other.server_port}{SYSTEMS}", {})
        with pytest.raises(LabError, match="not one of its own paths"):
            service.switch().running()
    assert service.requests == [("GET", SYSTEMS)]


def test_a_circle_of_redirects_is_an_error(service):
    service.answers[SYSTEMS] = (302, SYSTEMS, {})
    with pytest.raises(LabError, match="more than 5 redirects"):
        service.switch().running()


@pytest.mark.parametrize("start", ["https://192.0.2.1", "HTTPS://192.0.2.1:443", "//192.0.2.1", ""])
def test_a_link_may_leave_out_the_default_port(start):
    assert redfish.own_path("https://192.0.2.1:443/a", f"{start}/b?c=d#e") == "/b?c=d"


@pytest.mark.parametrize(
    "start",
    [
        *("https://192.0.2.1", "http://192.0.2.1:8443", "//192.0.2.2:8443"),
        *("https://192.0.2.1:8443@192.0.2.2", "https://192.0.2.1:port", "https://["),
    ],
)
def test_a_link_to_another_scheme_host_or_port_is_refused(start):
    with pytest.raises(LabError, match="not one of its own paths"):
        redfish.own_path("https://192.0.2.1:8443/a", f"{start}/b")


@pytest.mark.parametrize(
    ("details", "words"),
    [
        (
            [{"Message": "It is locked.", "Resolution": "Unlock it."}],
            "409 Conflict: It is locked. Unlock it.",
        ),
        ([{"MessageId": "Base.1.0.ResourceInUse"}], "409 Conflict: Base.1.0.ResourceInUse"),
        ([{"Message": "a\x1b[2J\nb" + "c" * 10_000}], "409 Conflict: a [2J bccc"),
        (None, "409 Conflict: A general error."),
    ],
)
def test_an_error_has_the_controllers_explanation_as_short_printable_text(service, details, words):
    content = {"error": {"message": "A general error.", "@Message.ExtendedInfo": details}}
    service.answers[TARGET] = (409, "", content)
    with pytest.raises(LabError) as error:
        service.switch().cut()
    assert words in str(error.value)
    assert len(str(error.value)) <= 500


KEYS = st.sampled_from(["error", "message", "@Message.ExtendedInfo", "Message", "MessageId", "Resolution"])
VALUES = st.recursive(
    st.none() | st.integers() | st.text(), lambda inner: st.lists(inner) | st.dictionaries(KEYS, inner)
)


@given(st.binary() | VALUES.map(lambda error: json.dumps({"error": error}).encode()))
def test_an_error_response_of_any_shape_is_read(content):
    assert b"essage" in content or redfish.error_message(content) == ""


@pytest.mark.parametrize("content", [[], None, {"Members": None}, {"Members": 1}])
def test_an_answer_of_another_shape_is_an_error_that_names_the_controller(service, content):
    service.answers[SYSTEMS] = (200, "", content)
    with pytest.raises(LabError, match=r"https://127\.0\.0\.1"):
        service.switch().running()


def test_wrong_credentials_and_a_missing_action_are_reported_without_the_password(service):
    with pytest.raises(LabError, match="401") as error:
        service.switch(password="hunter2").running()
    assert "hunter2" not in str(error.value)
    service.kinds = ["GracefulShutdown"]
    with pytest.raises(LabError, match="does not support ForceOff; it supports GracefulShutdown"):
        service.switch().cut()


def test_a_controller_that_does_not_answer_is_an_error_that_names_it(folder):
    with Service(folder) as closed:
        switch = closed.switch()
    with pytest.raises(LabError, match=rf"https://127.0.0.1:\d+{SYSTEMS}: .*refused"):
        switch.running()


@given(st.lists(st.sampled_from(["1", "2", "blade"]), unique=True), st.sampled_from([None, "1", "x"]))
def test_a_system_is_chosen_only_where_it_is_the_one_that_is_meant(names, wanted):
    """A controller may serve several machines, and the wrong one must never lose its power."""
    members = [f"/redfish/v1/Systems/{name}" for name in names]
    if wanted in names or (wanted is None and len(names) == 1):
        assert redfish.chosen_system(members, wanted, "bmc") == f"/redfish/v1/Systems/{wanted or names[0]}"
    else:
        with pytest.raises(LabError, match=r"power\.system"):
            redfish.chosen_system(members, wanted, "bmc")
