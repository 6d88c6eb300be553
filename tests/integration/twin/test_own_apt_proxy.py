# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A site's hosts use its own apt-cacher-ng, also if this machine's apt has a proxy with a password."""

from __future__ import annotations

import base64
import contextlib
import http.server
import shutil
import threading
import urllib.error
import urllib.request

import pytest
import yaml
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "cacher"
PASSWORD = "of-the-company"
HOSTS = "cache ansible_host=10.111.74.11\nweb ansible_host=10.111.74.12\n"
PLAYBOOK = """
- hosts: cache
  gather_facts: false
  tasks:
    - apt: {name: apt-cacher-ng, install_recommends: false}
    - lineinfile: {path: /etc/apt-cacher-ng/acng.conf, regexp: ^Remap-, state: absent} # no other mirrors
    - systemd: {name: apt-cacher-ng, state: restarted}
- hosts: web
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/apt/apt.conf.d/01proxy
        content: |
          Acquire::http::Proxy "http://10.111.74.11:3142";
          Acquire::AllowWeakRepositories "true";
    - apt: {name: hello}
"""


class CompanysProxy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        login = base64.b64encode(f"apt:{PASSWORD}".encode()).decode()
        if self.headers["Proxy-Authorization"] != f"Basic {login}":
            self.send_error(407)
            return
        self.server.urls.append(self.path)
        try:
            answer = urllib.request.urlopen(self.path, timeout=120)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            content = answer.read()
        self.send_response(answer.status)
        self.send_header("Content-Length", len(content))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_arguments):
        pass


@contextlib.contextmanager
def proxy_of_this_machine(settings):
    """Yield the list of all URLs that it is asked for."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), CompanysProxy) as server:
        server.urls = []
        settings.write_text(f'Acquire::http::Proxy "http://apt:{PASSWORD}@127.0.0.1:{server.server_port}";\n')
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.urls
        server.shutdown()


@pytest.fixture
def own_images(tmp_path_factory, monkeypatch):
    """A state folder without cached images, so that they are built through the proxy."""
    folder = tmp_path_factory.mktemp("state")
    monkeypatch.setenv("TESTBED_STATE_DIR", str(folder))
    yield folder / "images"
    shutil.rmtree(folder / "images")


def test_the_sites_settings_hold_and_no_image_keeps_the_machines_proxy(tmp_path, own_images, monkeypatch):
    site = tmp_path / "site"
    site.mkdir()
    (site / "hosts").write_text(HOSTS)
    (site / "site.yml").write_text(PLAYBOOK)
    call(site, "new", NAME, "-i", "hosts", "--playbook", "site.yml")
    file = site / "inventories" / NAME / "cluster.yml"
    own = {"testbed_id": NAME, "subnet": "10.77.187.0/24", "image": {"packages": ["tree"]}}
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | own))
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    with proxy_of_this_machine(tmp_path / "apt.conf") as urls, cluster(site, NAME):
        cached = call(site, "ssh", "cache", "find /var/cache/apt-cacher-ng -name '*.deb' -printf '%f\\n'")
        settings = call(site, "ssh", "web", "apt-config dump Acquire")
    assert [name.partition("_")[0] for name in cached.split()] == ["hello"]
    assert 'Acquire::AllowWeakRepositories "true";' in settings
    packages = {url.rpartition("/")[2].partition("_")[0] for url in urls}
    assert packages >= {"systemd", "tree"}  # of the base, and of its layer
    files_of_apt = list(own_images.glob("*/etc/apt/apt.conf.d/*"))
    assert files_of_apt
    assert not [path for path in files_of_apt if PASSWORD in path.read_text()]
