# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's proxy lets through apt's sources and the listed hosts, and names every other host."""

from __future__ import annotations

import contextlib
import http.client
import http.server
import socket
import ssl
import subprocess
import threading
from dataclasses import replace
from ipaddress import IPv4Network
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.downloads import (
    AptSource,
    DownloadRules,
    apt_sources,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.proxy import Proxy
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.serving import serving
from hypothesis import given
from hypothesis import strategies as st

ARCHIVE = AptSource("http", "mirror.example", 80, "/debian/")
RULES = DownloadRules([ARCHIVE], ["*.example.com", "Files.example:8080"], {"db.example.com"}, [])
PACKAGE = "/debian/pool/main/h/hello/hello_2.10-3%2bb1_amd64.deb"


def test_sources_are_read_from_both_of_apts_formats():
    texts = [
        "deb [arch=amd64] http://a.example:3142/debian bookworm main # http://old.example/",
        "Types: deb\nURIs: https://b.example/debian-security/\n# URIs: http://c.example/",
    ]
    assert apt_sources(texts) == [
        AptSource("http", "a.example", 3142, "/debian/"),
        AptSource("https", "b.example", 443, "/debian-security/"),
    ]


@pytest.mark.parametrize(
    ("path", "passes"),
    [
        (PACKAGE, True),
        ("/debian/dists/bookworm/InRelease", True),
        ("/debian/dists/bookworm/InRelease?token=1", False),
        ("/debian/pool/%2e%2e/../admin", False),
        ("/debian/README", False),
        ("/admin/pool/a.deb", False),
    ],
)
def test_only_the_files_of_an_archive_pass(path, passes):
    assert RULES.is_package_file("mirror.example", 80, path) == passes


@pytest.mark.parametrize(
    ("host", "port", "passes"),
    [
        ("cdn.example.com", 443, True),
        ("cdn.example.com", 22, False),
        ("example.com", 443, False),
        ("notexample.com", 443, False),
        ("db.example.com", 443, False),
        ("files.example", 8080, True),
        ("files.example", 80, False),
        ("mirror.example", 80, False),
    ],
)
def test_only_listed_hosts_pass_and_never_an_original_one(host, port, passes):
    assert RULES.allows(host, port) == passes


def test_the_proxy_leaves_the_port_of_the_logins_alone():
    assert replace(RULES, allowed=["git.example.com:22", "a.example:8080"]).ports == [80, 443, 8080]


def test_a_source_with_https_is_closed_if_it_is_an_original_host():
    hosts = ["mirror.example", "db.example.com"]
    rules = replace(RULES, sources=[AptSource("https", host, 443, "/") for host in hosts])
    assert [rules.is_encrypted_source(host, 443) for host in hosts] == [True, False]


def test_the_address_of_a_host_that_the_twin_leaves_out_is_in_the_site():
    assert replace(RULES, original_names={"db", "10.9.0.5"}).is_in_site("10.9.0.5")


@given(st.text("dispol/.%2eE?#@\\", max_size=20))
def test_no_path_leaves_an_archive(rest):
    if RULES.is_package_file("mirror.example", 80, f"/debian/pool/{rest}"):
        assert not {"..", "%2e%2e", ".%2e", "%2e."} & set(rest.lower().split("/"))
        assert not set("?#@\\") & set(rest)


class Origin(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or b"content"
        self.server.requests.append((self.command, self.path, self.headers.get("Authorization")))
        self.send_response(302 if self.path == "/moved" else 200)
        self.send_header("Location", "http://elsewhere.invalid/")
        self.send_header("Content-Length", str(len(body) + self.path.count("short")))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_arguments):
        pass


@contextlib.contextmanager
def proxied(tmp_path, is_listed=False, tls=None, networks=()):
    """Yield a proxy on 127.0.0.2, in front of a server with the same port on 127.0.0.1."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Origin) as origin:
        origin.requests = []
        if tls:
            origin.socket = tls.wrap_socket(origin.socket, server_side=True)
        threading.Thread(target=origin.serve_forever, args=[0.01], daemon=True).start()
        port = origin.server_port
        source = replace(ARCHIVE, host="localhost", port=port)
        rules = DownloadRules([source], [f"localhost:{port}"] if is_listed else [], (), networks)
        blocked = []
        with serving(
            {socket.create_server(("127.0.0.2", port)): Proxy(rules, tmp_path, {}, blocked.append).handle}
        ):
            yield SimpleNamespace(port=port, requests=origin.requests, blocked=blocked)
        origin.shutdown()


def ask(proxy, path, method="GET", body=None, host="localhost"):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.2", proxy.port, timeout=30)) as client:
        client.request(method, path, body, {"Host": f"{host}:{proxy.port}", "Authorization": "secret"})
        answer = client.getresponse()
        return answer.status, answer.read() if answer.status == 200 else answer.reason


def test_a_package_is_fetched_once_and_without_the_clients_headers(tmp_path):
    with proxied(tmp_path) as proxy:
        assert [ask(proxy, PACKAGE), ask(proxy, PACKAGE)] == [(200, b"content")] * 2
    assert proxy.requests == [("GET", PACKAGE, None)]


def test_an_index_is_fetched_every_time(tmp_path):
    with proxied(tmp_path) as proxy:
        for _time in range(2):
            ask(proxy, "/debian/dists/bookworm/InRelease")
    assert len(proxy.requests) == 2


def test_a_package_that_arrives_in_part_is_not_cached(tmp_path):
    with proxied(tmp_path) as proxy:
        assert ask(proxy, "/debian/pool/short.deb")[0] == 502
    assert list(tmp_path.iterdir()) == []


def test_nothing_can_be_sent_to_a_source(tmp_path):
    with proxied(tmp_path) as proxy:
        assert ask(proxy, PACKAGE, "POST")[0] == 403
    assert proxy.requests == []


def test_a_blocked_host_is_named_to_the_client_and_to_the_user(tmp_path):
    with proxied(tmp_path) as proxy:
        name = f"vendor.invalid:{proxy.port}"
        assert ask(proxy, "/", host="vendor.invalid") == (403, f"{name} is not in twin.downloads")
    assert proxy.blocked == [name]


def test_a_listed_host_gets_whole_requests_and_leaves_its_redirects_to_the_client(tmp_path):
    with proxied(tmp_path, is_listed=True) as proxy:
        assert ask(proxy, "/api", "POST", b"data") == (200, b"data")
        assert ask(proxy, "/moved")[0] == 302
    assert proxy.requests[0] == ("POST", "/api", "secret")


def test_a_listed_name_with_an_address_in_the_site_is_blocked(tmp_path):
    with proxied(tmp_path, is_listed=True, networks=[IPv4Network("127.0.0.0/24")]) as proxy:
        assert ask(proxy, "/")[0] == 403
    assert proxy.requests == []


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    path = tmp_path_factory.mktemp("tls") / "localhost.pem"
    request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost"
    subprocess.run([*request.split(), "-keyout", path, "-out", path], check=True, capture_output=True)
    return path


def ask_with_tls(proxy, certificate, name):
    context = ssl.create_default_context(cafile=certificate)
    with context.wrap_socket(
        socket.create_connection(("127.0.0.2", proxy.port), 30), server_hostname=name
    ) as client:
        client.sendall(b"GET / HTTP/1.0\r\n\r\n")
        return client.recv(12)


def test_tls_passes_from_end_to_end_but_only_to_a_listed_host(tmp_path, certificate):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate)
    with proxied(tmp_path, is_listed=True, tls=tls) as proxy:
        assert ask_with_tls(proxy, certificate, "localhost") == b"HTTP/1.0 200"
        with pytest.raises(ssl.SSLError, match="ACCESS_DENIED"):
            ask_with_tls(proxy, certificate, "vendor.invalid")
    assert proxy.blocked == [f"vendor.invalid:{proxy.port}"]
