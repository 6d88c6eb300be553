# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin pulls an image through `twin.downloads`, and its containers stay inside the seal.

The test plays a company's proxy, behind which Debian's registry asks for a login.
"""

from __future__ import annotations

import contextlib
import http.server
import socket
import subprocess
import threading

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.stood_in import read_stood_in
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.serving import relay
from ansible_collections.foundation.testbed.tests.support.oci_images import (
    debian_folders,
    debian_layers,
    write_image,
)
from own_project import call, cluster
from support import STATE_DIR, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "pulling"
REGISTRY, CHAT, CLOSED = "registry.vendor.test", "hooks.chat.test", "other.vendor.test"
IMAGE = f"{REGISTRY}/python:test"
LOGIN = "shop:$2b$04$CK2zs21S5IBbZx4LjMdk3ueG3Zp5JGNm4G/s5AH/75.v6XE9iOKt6"
"""Its password is `example`."""
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": NAME,
    "subnet": "10.77.242.0/24",
    "applications": [NAME],
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.77.243.0/24"}],
        "runs_containers": True,
        "downloads": [REGISTRY],
        "trusted_authorities": ["company.pem"],
        "stand_ins": {"notifications": [CHAT]},
    },
    "nodes": [{"name": "app1"}],
}


def fetching(url):
    return f"""docker run --rm {IMAGE} python3 -c "import urllib.request as web; web.urlopen('{url}')" """


PLAYBOOK = [
    {
        "hosts": "all",
        "gather_facts": False,
        "tasks": [
            {"command": {"cmd": f"docker login -u shop --password-stdin {REGISTRY}", "stdin": "example"}},
            {"name": "Tell the chat", "command": fetching(f"https://{CHAT}/")},
            {"command": fetching(f"http://{CLOSED}/"), "register": "closed", "failed_when": "closed.rc == 0"},
        ],
    }
]


class Proxy(http.server.BaseHTTPRequestHandler):
    """Leads every connection to the registry, and refuses any other request."""

    def parse_request(self):
        is_valid = super().parse_request()
        self.server.targets.append(self.path)
        return is_valid

    def do_CONNECT(self):
        self.send_response(200)
        self.end_headers()
        with socket.create_connection(self.server.registry) as registry:
            relay(self.connection, registry)

    def log_message(self, *_arguments):
        pass


def listens(address):
    with socket.socket() as probe:
        return probe.connect_ex(address) == 0


@contextlib.contextmanager
def registry_with_image(work, certificate):
    """Yield the address of a registry on loopback."""
    request = (
        f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=company -addext subjectAltName=DNS:{REGISTRY}"
    )
    subprocess.run([*request.split(), "-keyout", work / "key", "-out", certificate], check=True)
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = free.getsockname()
    (work / "users").write_text(LOGIN)
    settings = {
        "version": 0.1,
        "storage": {"filesystem": {"rootdirectory": str(work / "images")}},
        "http": {"addr": f"127.0.0.1:{address[1]}", "tls": {"certificate": str(certificate), "key": "key"}},
        "auth": {"htpasswd": {"realm": "vendor", "path": "users"}},
    }
    (work / "registry.yml").write_text(yaml.safe_dump(settings))
    write_image(work / "python.tar", debian_layers())
    command = [debian_folders("docker-registry")[1] / "usr/bin/docker-registry", "serve", "registry.yml"]
    with subprocess.Popen(
        command, cwd=work, env={}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as server:
        try:
            wait_until(lambda: listens(address), "the registry")
            places = ["docker-archive:python.tar", f"docker://127.0.0.1:{address[1]}/python:test"]
            pushing = ["skopeo", "copy", "--quiet", "--dest-tls-verify=false", "--dest-creds=shop:example"]
            subprocess.run([*pushing, *places], cwd=work, check=True)
            yield address
        finally:
            server.kill()


def test_an_image_is_pulled_with_a_login_and_its_containers_reach_only_the_stand_ins(
    tmp_path, tmp_path_factory, monkeypatch
):
    files = {
        f"inventories/{NAME}/cluster.yml": yaml.safe_dump(CLUSTER),
        f"roles/{NAME}/system.yml": "title: site\nunits: {app1: [docker]}",
        "hosts": "app1 ansible_user=root ansible_python_interpreter=/usr/bin/python3",
        "site.yml": "- {hosts: all, gather_facts: false, tasks: [apt: name=docker.io install_recommends=no]}",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    with (
        registry_with_image(tmp_path_factory.mktemp("registry"), tmp_path / "company.pem") as registry,
        http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy,
    ):
        proxy.registry = registry
        proxy.targets = []
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        with cluster(tmp_path, NAME):  # the engine comes from the mirror, to which this proxy does not lead
            (tmp_path / "site.yml").write_text(yaml.safe_dump(PLAYBOOK))
            monkeypatch.setenv("https_proxy", f"http://127.0.0.1:{proxy.server_port}")
            monkeypatch.setenv("RES_OPTIONS", "attempts:0")  # only the proxy resolves outside names
            call(tmp_path, "up")
            stood_in = read_stood_in(STATE_DIR / "labs" / NAME)
        proxy.shutdown()
    assert set(proxy.targets) == {f"{REGISTRY}:443"}
    assert (CHAT, "app1") in [(entry.name, entry.caller) for entry in stood_in]
