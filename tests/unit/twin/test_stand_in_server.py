# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The server that plays certificate authorities and notified hosts, and where it lets names lead."""

from __future__ import annotations

import ast
import base64
import contextlib
import http.client
import io
import json
import socket
import ssl
import struct
import sys
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import stand_in_server
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.outside_hosts import ACME_PATTERNS
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.serving import serving
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server import connections
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.authority import (
    Issuer,
    create_authority,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.dns import answer_query
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.messages import Request
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.names import Names
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.services import Services
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.settings import Settings
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from hypothesis import given
from hypothesis import strategies as st

LETS_ENCRYPT = "acme-v02.api.letsencrypt.org"
OBSERVER, OUTSIDE, FLOATING, WEB, MAIL, ROUTER = (f"10.0.0.{last}" for last in (254, 99, 10, 11, 12, 1))
ROOT, ISSUER = create_authority("unit")


class Twin:
    """The server's parts, in a site where the addresses in `serving` have every certificate."""

    def __init__(self, folder, **changes):
        self.folder = folder
        self.serving = set()
        self.served_name = ""
        self.reloads = []
        self.settings = Settings(
            **{
                "address": OBSERVER,
                "outside_address": OUTSIDE,
                "acme_hosts": list(ACME_PATTERNS),
                "notified_hosts": ["hooks.slack.com", "discord.com", "*.pagerduty.com", "*.chat.test"],
                "outside_hosts": ["mirror.shop.test"],
                "floating_addresses": [FLOATING],
                "host_addresses": [WEB, MAIL],
                **changes,
            }
        )
        self.names = Names(self.settings, folder, self._serves, lambda: self.reloads.append(1))
        self.services = Services(self.settings, Issuer(ISSUER), self.names)

    def _serves(self, address, host, _limit_s):
        return [self.served_name or host] if address in self.serving else []

    def post(self, url, payload=None, header=None, caller=WEB, agent="certbot"):
        parts = {"protected": header or {}, "payload": payload}
        body = {
            name: "" if part is None else encode(json.dumps(part).encode()) for name, part in parts.items()
        }
        path = url.removeprefix(f"https://{LETS_ENCRYPT}")
        return self.services.answer(
            Request(caller, LETS_ENCRYPT, "POST", path, json.dumps(body).encode(), agent)
        )

    def order(self, *names, **options):
        identifiers = [{"type": "dns", "value": name} for name in names]
        return json.loads(self.post("/acme/new-order", {"identifiers": identifiers}, **options).body)

    def finalize(self, order, *names):
        builder = x509.CertificateSigningRequestBuilder(x509.Name([]))
        builder = builder.add_extension(x509.SubjectAlternativeName(map(x509.DNSName, names)), False)
        request = builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())
        csr = encode(request.public_bytes(serialization.Encoding.DER))
        return json.loads(self.post(order["finalize"], {"csr": csr}).body)

    def certificate(self, *names):
        url = self.finalize(self.order(*names), *names)["certificate"]
        return x509.load_pem_x509_certificate(self.post(url).body)


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


@pytest.fixture
def twin(tmp_path):
    return Twin(tmp_path)


@pytest.fixture(scope="module")
def fuzzed(tmp_path_factory):
    return Twin(tmp_path_factory.mktemp("fuzzed"))


def test_the_server_imports_nothing_that_an_observer_lacks():
    for file in Path(stand_in_server.__file__).parent.glob("*.py"):
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.ImportFrom) and node.level != 1:
                assert not node.level
                assert node.module.partition(".")[0] in {*sys.stdlib_module_names, "cryptography"}


@pytest.mark.parametrize(
    ("host", "path"),
    [
        (LETS_ENCRYPT, "/directory"),
        ("acme.zerossl.com", "/v2/DV90"),
        ("api.buypass.com", "/acme/directory"),
        ("acme.enterprise.sectigo.com", "/"),
    ],
)
def test_each_authority_has_its_directory_at_its_own_path(twin, host, path):
    answer = twin.services.answer(Request(WEB, host, "GET", path))
    assert json.loads(answer.body)["newOrder"] == f"https://{host}/acme/new-order"


def test_an_order_needs_no_challenge_and_gets_a_certificate_for_its_names(twin):
    names = ("shop.test", "*.shop.test")
    order = twin.order(*names)
    assert order["status"] == "ready"
    assert {json.loads(twin.post(url).body)["status"] for url in order["authorizations"]} == {"valid"}
    alternatives = twin.certificate(*names).extensions.get_extension_for_class(x509.SubjectAlternativeName)
    assert alternatives.value.get_values_for_type(x509.DNSName) == list(names)


def test_a_request_for_other_names_than_the_orders_is_refused_as_by_a_real_authority(twin):
    assert twin.finalize(twin.order("shop.test"), "other.test")["type"].endswith(":badCSR")


def test_ansible_gets_a_challenge_and_must_answer_it_unless_it_would_need_dns(tmp_path):
    twin = Twin(tmp_path, challenges_ansible=True)
    order = twin.order("shop.test", agent="ansible-httpget")
    assert twin.finalize(order, "shop.test")["type"].endswith(":orderNotReady")
    twin.post(json.loads(twin.post(order["authorizations"][0]).body)["challenges"][0]["url"], {})
    assert twin.finalize(order, "shop.test")["status"] == "valid"
    assert twin.order("*.shop.test", agent="ansible-httpget")["status"] == "ready"
    assert twin.order("shop.test", agent="certbot")["status"] == "ready"
    assert Twin(tmp_path).order("shop.test", agent="ansible-httpget")["status"] == "ready"


def test_a_key_has_the_same_account_after_a_restart(tmp_path):
    header = {"jwk": {"kty": "EC", "x": "1", "y": "2"}}
    first = Twin(tmp_path).post("/acme/new-acct", {"contact": ["mailto:a@shop.test"]}, header)
    again = Twin(tmp_path).post("/acme/new-acct", {"onlyReturnExisting": True}, header)
    assert (first.status, again.status) == (201, 200)
    assert first.headers["Location"] == again.headers["Location"]


def test_a_renewal_is_suggested_for_the_last_third_even_after_a_restart(tmp_path):
    serial = encode(Twin(tmp_path).certificate("shop.test").serial_number.to_bytes(17))

    def ask(serial):
        return Twin(tmp_path).services.answer(
            Request(WEB, LETS_ENCRYPT, "GET", f"/acme/renewal-info/a.{serial}")
        )

    start = datetime.fromisoformat(json.loads(ask(serial).body)["suggestedWindow"]["start"])
    assert timedelta(days=59) < start - datetime.now(UTC) < timedelta(days=60)
    assert ask(encode(b"\x7f" * 18)).status == 404


@pytest.mark.parametrize("name", ["localhost", "*.com", "a.test/\nserver=/#/1.1.1.1", "a.test\n", "a..test"])
def test_what_is_no_name_with_a_domain_is_rejected(twin, name):
    assert twin.order(name)["type"].endswith(":rejectedIdentifier")
    assert twin.names.ordered == {}


RESOURCES = [
    "new-acct",
    "acct/1",
    "new-order",
    "order/1",
    "authz",
    "chall/1/2/3",
    "finalize/1",
    "renewal-info/.",
]


@given(
    st.sampled_from(RESOURCES) | st.text(),
    st.dictionaries(st.sampled_from(["identifiers", "csr", "contact"]), JSON) | JSON,
    st.dictionaries(st.just("jwk"), JSON),
)
def test_any_request_gets_an_answer_with_a_nonce(fuzzed, resource, payload, header):
    assert fuzzed.post(f"/acme/{resource}", payload, header).headers["Replay-Nonce"]


def test_only_played_hosts_lead_to_the_server(twin):
    for host in (LETS_ENCRYPT, "hooks.slack.com", "a.b.chat.test"):
        assert twin.names.address_of(host) == OBSERVER
    for host in ("files.hooks.slack.com", "chat.test", "shop.test"):
        assert twin.names.address_of(host) == OUTSIDE


@pytest.mark.parametrize(
    ("caller", "serving_addresses", "expected"),
    [
        (MAIL, {FLOATING, WEB, MAIL}, FLOATING),
        (MAIL, {WEB, MAIL}, MAIL),
        (ROUTER, {MAIL}, MAIL),
        (MAIL, set(), MAIL),
        (ROUTER, set(), FLOATING),
    ],
)
def test_an_ordered_name_leads_to_where_it_is_served(twin, caller, serving_addresses, expected):
    twin.order("shop.test", caller=caller)
    twin.serving = serving_addresses
    assert twin.names.address_of("shop.test") == expected


@pytest.mark.parametrize("before", [{WEB}, set()])
def test_a_name_does_not_fail_over_during_a_fault_nor_in_a_copy_but_follows_a_deployment(twin, before):
    twin.order("shop.test")
    twin.serving = before
    twin.names.settle()
    copy = Twin(twin.folder)
    twin.serving = copy.serving = {MAIL}
    assert twin.names.address_of("shop.test") == copy.names.address_of("shop.test") == WEB
    twin.names.settle()
    assert twin.names.address_of("shop.test") == MAIL


def test_a_wildcard_covers_one_label_but_no_download_and_no_notified_host(twin):
    twin.order("*.shop.test", "*.slack.com")
    hosts = ("www.shop.test", "a.b.shop.test", "shop.test", "mirror.shop.test", "hooks.slack.com")
    assert list(map(twin.names.address_of, hosts)) == [WEB, OUTSIDE, OUTSIDE, OUTSIDE, OBSERVER]


@pytest.mark.parametrize("notified", ["www.chat.test", "hooks.slack.com"])
def test_no_stand_in_for_notifications_answers_for_a_name_that_the_site_has_ordered(twin, notified):
    twin.order(notified)
    assert twin.names.address_of(notified) == WEB


def test_the_name_server_reloads_only_for_a_new_domain(twin):
    twin.reloads.clear()
    for names in (["shop.test"], ["shop.test"], ["*.shop.test"]):
        twin.order(*names)
    assert len(twin.reloads) == 1
    assert "server=/shop.test/127.0.0.1#5335" in (twin.folder / "forwards").read_text().splitlines()


def test_a_new_observer_knows_earlier_orders_and_forgets_all_without_the_stand_in(tmp_path):
    assert Twin(tmp_path, earlier_orders={"shop.test": MAIL}).names.address_of("shop.test") == MAIL
    assert Twin(tmp_path, acme_hosts=[]).names.address_of("shop.test") == OUTSIDE


def query(kind):
    return struct.pack("!6H", 7, 0x0100, 1, 0, 0, 0) + b"\x04ShOp\x04test\x00" + struct.pack("!HH", kind, 1)


def test_a_name_has_one_address_and_no_other_record():
    address_of = {"shop.test": WEB}.__getitem__
    answer = answer_query(query(1), address_of)
    assert struct.unpack_from("!4H", answer) == (7, 0x8580, 1, 1)
    assert answer.endswith(socket.inet_aton(WEB))
    assert answer_query(query(28), address_of)[6:] == query(28)[6:]


@given(st.binary(max_size=60) | st.integers(0, 26).map(lambda length: query(1)[:length]))
def test_a_malformed_query_raises_nothing(data):
    assert answer_query(data, lambda _host: WEB)[:2] in (b"", data[:2])


@pytest.mark.parametrize(
    ("host", "path", "status", "start"),
    [
        ("hooks.slack.com", "/services/T/B/X", 200, b"ok"),
        ("discord.com", "/api/webhooks/1/x", 204, b""),
        ("events.pagerduty.com", "/v2/enqueue", 202, b"{"),
        ("team.chat.test", "/hooks/x", 200, b"{"),
        ("unlisted.test", "/", 421, b"the twin"),
    ],
)
def test_a_notified_host_answers_with_the_success_that_its_module_needs(twin, host, path, status, start):
    answer = twin.services.answer(Request(WEB, host, "POST", path))
    assert answer.status == status
    assert answer.body.startswith(start)


@contextlib.contextmanager
def connected(twin, host, root=ROOT):
    context = connections.server_context(Issuer(ISSUER), twin.settings.plays)
    listener = socket.create_server(("127.0.0.1", 0))
    trusting = ssl.create_default_context(cadata=root)
    trusting.verify_flags |= ssl.VERIFY_X509_STRICT
    with (
        serving({listener: partial(connections.serve_https, context, twin.services.answer)}),
        socket.create_connection(listener.getsockname(), 30) as plain,
        contextlib.closing(http.client.HTTPConnection(host)) as client,
    ):
        client.sock = trusting.wrap_socket(plain, server_hostname=host)
        yield client


def test_a_notification_over_tls_leaves_its_host_but_neither_path_nor_body(twin, capfd):
    with connected(twin, "hooks.slack.com") as client:
        for body in (b"SECRET", iter([b"SEC", b"RET"])):
            client.request("POST", "/services/SECRET", body)
            assert client.getresponse().read() == b"ok"
    report = twin.services.report()
    assert [(one["caller"], one["host"]) for one in report["notifications"]] == [
        ("127.0.0.1", "hooks.slack.com")
    ] * 2
    stored = [file.read_text() for file in twin.folder.iterdir()]
    assert "SECRET" not in repr([report, stored, capfd.readouterr()])


def test_another_twin_does_not_trust_this_one_and_no_other_host_gets_a_certificate(twin):
    other_root, _issuer = create_authority("unit")
    with pytest.raises(ssl.SSLCertVerificationError), connected(twin, LETS_ENCRYPT, other_root):
        pass
    with pytest.raises(ssl.SSLError, match="UNRECOGNIZED_NAME"), connected(twin, "pypi.org"):
        pass


@given(st.binary(max_size=40) | st.sampled_from([b"-1\r\n", b"fffffffff\r\n", b"5\r\nab"]))
def test_a_malformed_body_is_only_a_value_error(data):
    with contextlib.suppress(ValueError):
        assert len(connections.read_chunks(io.BytesIO(data))) <= len(data)


@pytest.mark.parametrize(
    ("serving_addresses", "served_name", "aliases", "expected"),
    [
        ({FLOATING, WEB, MAIL}, "", {}, [FLOATING]),
        ({MAIL}, "", {}, [MAIL]),
        ({WEB, MAIL}, "", {}, [WEB, MAIL]),
        (set(), "", {}, [FLOATING, WEB, MAIL]),
        ({FLOATING}, "*.shop.test", {}, [FLOATING, WEB, MAIL]),
        ({FLOATING}, "", {"www.shop.test": MAIL}, [MAIL]),
    ],
)
def test_a_challenge_is_asked_where_its_name_may_lead(
    tmp_path, serving_addresses, served_name, aliases, expected
):
    twin = Twin(tmp_path, aliases=aliases)
    twin.serving = serving_addresses
    twin.served_name = served_name
    twin.order("www.shop.test")
    twin.names.settle()
    assert Twin(tmp_path, aliases=aliases).names.places_of("www.shop.test") == expected


@pytest.mark.parametrize(("profile", "status"), [("classic", 201), ("shortlived", 201), ("other", 400)])
def test_an_order_may_choose_only_a_profile_that_is_advertised(twin, profile, status):
    directory = json.loads(twin.post("https://acme-v02.api.letsencrypt.org/directory").body)
    order = {"identifiers": [{"type": "dns", "value": "shop.test"}], "profile": profile}
    assert twin.post(directory["newOrder"], order).status == status
    assert (profile in directory["meta"]["profiles"]) == (status == 201)
