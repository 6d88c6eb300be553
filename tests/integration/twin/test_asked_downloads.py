# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A playbook with unknown download hosts, a webhook and a secret deploys in one `up` at a terminal.

The test plays a company's proxy, and every host behind it. So it sees all that leaves the twin.
"""

from __future__ import annotations

import contextlib
import http.server
import io
import os
import ssl
import subprocess
import sys
import termios
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

import pexpect
import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.download_prompt import (
    ANSWER_S,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.stood_in import read_stood_in
from own_project import call, command
from support import PLAYBOOK_TIMEOUT_S, ROOT, STATE_DIR, left_on_machine, traces_on_machine, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
NAME = "asking"
CLUSTER_FILE = f"inventories/{NAME}/cluster.yml"
LATE_S = 30
LATE, MOVED, TARGET = "tools.vendor.test", "files.vendor.test", "cdn.vendor.test"
DECLINED, OWN, DNS_API, CHAT = "ads.vendor.test", "gitlab.corp.test", "dns.vendor.test", "hooks.chat.test"
CLUSTER = f"""---
# Our twin.
plugin: foundation.testbed.cluster
testbed_id: {NAME}
subnet: 10.77.252.0/24
applications: [{NAME}]
twin:
  inventories: hosts # as in production
  playbooks: site.yml
  networks: [{{subnet: 10.77.251.0/24}}]
  trusted_authorities: [company.pem]
  stand_ins: {{notifications: [{CHAT}], secrets: true}}
nodes:
  - {{name: web1, groups: [web]}}
  - {{name: web2, groups: [web]}}
"""
PLAYBOOK = f"""
- hosts: web
  gather_facts: false
  tasks:
    - name: Fetch the tool
      get_url: {{url: "https://{LATE}/tool", dest: /srv/tool}}
    - name: Fetch the theme
      get_url: {{url: "http://{MOVED}/moved", dest: /srv/theme}}
    - command: curl -fsS http://{DECLINED}/ {{{{ shop_repo }}}}
      ignore_errors: true
    - vendor_dns:
    - copy: {{dest: /srv/password, content: "{{{{ lookup('onepassword', 'Shop admin') }}}}"}}
    - name: Tell the chat
      uri: {{url: "https://{CHAT}/token", method: POST, body: deployed}}
"""
ONE_DOWNLOAD = (
    "- {{hosts: web, gather_facts: false, tasks: [get_url: {{url: 'http://{}/', dest: /srv/more}}]}}"
)
FILES = {
    CLUSTER_FILE: CLUSTER,
    f"roles/{NAME}/system.yml": "title: site\nunits: [cron]",
    "hosts": f"{OWN}\n[web]\nweb1\nweb2",
    "group_vars/web.yml": "ansible_user: root\nansible_python_interpreter: /usr/bin/python3",
    "group_vars/all.yml": f"shop_repo: https://{OWN}/shop.git",
    "site.yml": PLAYBOOK,
    "library/vendor_dns": f"#!/bin/sh\n# WANT_JSON\ncurl -so /dev/null https://{DNS_API}/\necho '{{}}'\n",
    "lookup_plugins/onepassword.py": (
        "from urllib.request import urlopen\nfrom ansible.plugins.lookup import LookupBase\n"
        "class LookupModule(LookupBase):\n    def run(self, terms, variables=None):\n"
        "        return [urlopen('http://store.vendor.test/').read().decode()]\n"
    ),
}


class Outside(http.server.BaseHTTPRequestHandler):
    """A proxy that answers for every host itself. The content of a file is its host's name."""

    def setup(self):
        self.visit = {"host": None, "at_s": time.monotonic()}
        self.server.visits.append(self.visit)
        super().setup()

    def do_CONNECT(self):
        self.visit["host"] = self.path.partition(":")[0]
        self.send_response(200)
        self.end_headers()
        with self.server.tls.wrap_socket(self.connection, server_side=True) as self.request:
            super().setup()
            self.handle_one_request()

    def do_GET(self):
        self.visit["host"] = self.headers["Host"]
        body = self.visit["host"].encode()
        self.send_response(302 if urlsplit(self.path).path == "/moved" else 200)
        self.send_header("Location", f"http://{TARGET}/theme")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_arguments):
        pass


@dataclass
class Site:
    folder: Path
    visits: list
    environment: dict
    without_terminal: str = ""


@dataclass
class Session:
    """One `up` at a terminal. `questions` and `answered_s` are by host."""

    status: int = -1
    output: str = ""
    questions: dict = field(default_factory=dict)
    answered_s: dict = field(default_factory=dict)


@contextlib.contextmanager
def outside(folder, key):
    request = f"openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=company -addext subjectAltName=DNS:{LATE}"
    subprocess.run(
        [*request.split(), "-keyout", key, "-out", folder / "company.pem"], check=True, capture_output=True
    )
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Outside) as server:
        server.visits = []
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(folder / "company.pem", key)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Hosts on which nothing is deployed, as an `up` without a terminal has failed at the first task."""
    folder = tmp_path_factory.mktemp(NAME)
    for name, text in FILES.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    before = traces_on_machine(NAME)
    with outside(folder, tmp_path_factory.mktemp("key") / "key.pem") as server:
        environment = {
            name: value for name, value in os.environ.items() if name != "CI" and "proxy" not in name.lower()
        }
        environment |= dict.fromkeys(["http_proxy", "https_proxy"], f"http://127.0.0.1:{server.server_port}")
        # As in many companies, only the proxy resolves outside names.
        environment |= {"RES_OPTIONS": "attempts:0", "PYTHONPATH": str(ROOT / ".collections")}
        try:
            yield Site(folder, server.visits, environment, call(folder, "up", status=2))
        finally:
            call(folder, "down")
    assert not left_on_machine(before, NAME)


def up_at_terminal(site, keys_by_host):
    """Run `testbed up`, and answer the question about each host with some keys."""
    session = Session()
    child = pexpect.spawn(
        sys.executable, ["-m", command.__name__, "up"], cwd=site.folder, env=site.environment,
        timeout=PLAYBOOK_TIMEOUT_S, encoding="utf-8", dimensions=(50, 500),
    )  # fmt: skip
    child.logfile_read = io.StringIO()
    with contextlib.closing(child):
        while child.expect([pexpect.EOF, r"web\d wants to reach ([\w.]+\w).*?\[y/N\]"]):
            host = child.match[1]
            assert host not in session.questions
            session.questions[host] = child.after
            wait_until(lambda: not termios.tcgetattr(child.child_fd)[3] & termios.ICANON, "the prompt")
            time.sleep(LATE_S if host == LATE else 1)  # Ansible first drops what was typed so far
            session.answered_s[host] = time.monotonic()
            child.send(keys_by_host.get(host, "\r"))
    session.status = child.exitstatus
    session.output = child.logfile_read.getvalue()
    print(session.output)
    return session


def listed_hosts(site):
    return yaml.safe_load((site.folder / CLUSTER_FILE).read_text())["twin"].get("downloads", [])


@pytest.fixture(scope="module")
def deployed(site):
    assert listed_hosts(site) == []
    return up_at_terminal(site, {LATE: "y\r", MOVED: "yes\r", TARGET: "Y\r", DECLINED: "n\r"})


def test_without_a_terminal_the_host_is_refused_and_named(site):
    assert any(
        "twin.downloads in" in line and line.endswith(LATE) for line in site.without_terminal.splitlines()
    )


def test_one_up_deploys_although_an_answer_comes_after_get_url_has_given_up(site, deployed):
    assert deployed.status == 0, deployed.output
    for host in ("web1", "web2"):
        assert call(site.folder, "ssh", host, "cat /srv/tool /srv/theme") == LATE + TARGET


def test_each_unknown_host_is_asked_about_once_and_with_its_task(deployed):
    assert list(deployed.questions) == [LATE, MOVED, TARGET, DECLINED]
    assert "'Fetch the tool' (site.yml:5)" in deployed.questions[LATE]
    assert "'Fetch the theme' (site.yml:7)" in deployed.questions[TARGET]


def test_the_sites_own_host_and_a_dns_api_are_refused_without_a_question(deployed):
    blocked = "".join(line for line in deployed.output.splitlines() if "blocked" in line)
    assert all(host in blocked for host in (OWN, DNS_API, DECLINED))


def test_the_webhook_and_the_secret_are_stood_in_for(deployed):
    entries = {(entry.kind, entry.name) for entry in read_stood_in(STATE_DIR / "labs" / NAME)}
    assert entries >= {("notifications", CHAT), ("secrets", "Shop admin")}


def test_each_yes_is_written_down_and_every_other_line_stays(site, deployed):
    assert listed_hosts(site) == [LATE, MOVED, TARGET]
    lines = (site.folder / CLUSTER_FILE).read_text().splitlines()
    assert [
        line for line in lines if "downloads:" not in line and ".vendor." not in line
    ] == CLUSTER.splitlines()


def test_the_outside_has_seen_only_the_opened_hosts_and_only_after_the_yes(site, deployed):
    assert sorted(visit["host"] for visit in site.visits) == sorted([LATE, MOVED, TARGET] * 2)
    assert all(visit["at_s"] > deployed.answered_s[visit["host"]] for visit in site.visits)


def test_the_next_up_asks_only_about_the_declined_host(site, deployed):
    session = up_at_terminal(site, {})
    assert (session.status, list(session.questions)) == (0, [DECLINED])


def test_a_task_that_needs_the_sites_own_host_fails_and_its_variable_is_named(site, deployed):
    (site.folder / "site.yml").write_text(ONE_DOWNLOAD.format(OWN))
    session = up_at_terminal(site, {})
    assert (session.status, session.questions) == (2, {})
    assert "shop_repo=" in session.output


@pytest.mark.parametrize(("keys", "status"), [("y", 2), ("\x03", 99)], ids=["no Enter", "Ctrl-C"])
def test_a_question_that_is_not_answered_opens_nothing(site, deployed, keys, status):
    (site.folder / "site.yml").write_text(ONE_DOWNLOAD.format(DECLINED))
    session = up_at_terminal(site, {DECLINED: keys})
    assert session.status == status
    assert (time.monotonic() - session.answered_s[DECLINED] > ANSWER_S - 10) == (keys == "y")
    assert DECLINED not in [*listed_hosts(site), *(visit["host"] for visit in site.visits)]
