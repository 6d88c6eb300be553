# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Real ACME clients get certificates from a twin's stand-in, and a webhook is answered, inside the seal."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import zipfile
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.site_node import OUTSIDE_ADDRESS
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.hosts import STATE_DIR
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.open_line import OPEN_LOAD, OPEN_UNITS
from ansible_collections.foundation.testbed.tests.support.certificates import write_certificates
from ansible_collections.foundation.testbed.tests.support.node_wheels import install_for_node
from judging import assert_judged, last_results
from own_project import call, cluster
from support import ROOT, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
NAME = "certified"
WEB, MAIL = "10.77.231.11", "10.77.231.12"
LAB = Path(STATE_DIR, "labs", NAME)
TOKEN = "T0KEN-4711"
WEBHOOK = f"https://hooks.slack.com/services/{TOKEN}"
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": NAME,
    "subnet": "10.77.232.0/24",
    "applications": [NAME],
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "users": ["deploy"],
        "networks": [{"subnet": "10.77.231.0/24"}],
        "trusted_authorities": ["company/ca.pem"],
        "stand_ins": {"certificates": True, "notifications": ["hooks.slack.com", "*.ping.example"]},
    },
    "nodes": [
        {"name": "web", "interfaces": {"eth0": WEB}},
        {"name": "mail", "interfaces": {"eth0": MAIL}},
    ],
}
# -S hides Debian's packages, so this certbot has only the authorities that come with it from PyPI.
PIP_CERTBOT = "env PYTHONPATH=/opt/pip python3 -S /opt/pip/bin/certbot --config-dir /etc/pip-certbot"
PLAYBOOK = """
- hosts: web
  become: true
  gather_facts: false
  tasks:
    - apt: {name: caddy, install_recommends: false}
    - copy:
        dest: /etc/caddy/Caddyfile
        content: |
          shop.example.org {
            respond "Add to cart"
          }
    - service: {name: caddy, state: restarted}
- hosts: mail
  become: true
  gather_facts: false
  vars:
    agreed: -n --agree-tos -m me@example.org
    lego: lego --path /etc/lego -a -m me@example.org
  module_defaults:
    community.crypto.acme_certificate:
      acme_directory: https://acme-v02.api.letsencrypt.org/directory
      acme_version: 2
      terms_agreed: true
      account_key_src: /etc/ssl/account.key
      csr: /etc/ssl/ansible.csr
      fullchain_dest: /etc/ssl/ansible.pem
  tasks:
    - apt: {name: [certbot, python3-certbot-dns-cloudflare, dehydrated, lego], install_recommends: false}
    - copy: {dest: /etc/environment, content: "LANG=C.UTF-8\\n"}
    - unarchive: {src: pip.tar, dest: /opt}
    - copy: {dest: /etc/cloudflare.ini, content: dns_cloudflare_api_token = made-up, mode: "600"}
    - command: "{{ item }}"
      loop:
        - certbot certonly {{ agreed }} --standalone -d debian.example.org
        - >-
          certbot certonly {{ agreed }} --dns-cloudflare --dns-cloudflare-credentials /etc/cloudflare.ini
          -d *.apps.example.org
        - "{{ pip_certbot }} certonly {{ agreed }} --standalone -d pip.example.org"
        - dehydrated --cron --accept-terms -d dehydrated.example.org
        - env EXEC_PATH=/bin/false {{ lego }} -d lego.example.org --dns exec run
        - openssl ecparam -name prime256v1 -genkey -out /etc/ssl/account.key
        - >-
          openssl req -new -newkey rsa:2048 -nodes -keyout /etc/ssl/ansible.key -out /etc/ssl/ansible.csr
          -subj /CN=ansible.example.org
    - {community.crypto.acme_certificate: {}, register: first}
    - copy:
        dest: /tmp/challenge
        content: "{{ first.challenge_data['ansible.example.org']['http-01'].resource_value }}"
    - community.crypto.acme_certificate: {data: "{{ first }}"}
    - copy: {src: company/, dest: /etc/company/}
    - name: Tell the team
      uri: {url: "{{ webhook }}", method: POST, body: "{{ token }}"}
    - name: Ping the monitor
      uri: {url: "http://eu.ping.example/{{ token }}"}
      delegate_to: localhost
      become: false
    - {uri: {url: "https://shop.example.org/"}, delegate_to: localhost, become: false}
    - {command: openssl verify company/server.pem, delegate_to: localhost, become: false}
"""
ANNOUNCEMENT = """
- hosts: web
  gather_facts: false
  tasks:
    - {name: Announce it, uri: {url: "{{ webhook }}"}, changed_when: true}
"""
CHAINS = {
    "debian.example.org": "/etc/letsencrypt/live/debian.example.org/fullchain.pem",
    "www.apps.example.org": "/etc/letsencrypt/live/apps.example.org/fullchain.pem",
    "pip.example.org": "/etc/pip-certbot/live/pip.example.org/fullchain.pem",
    "dehydrated.example.org": "/var/lib/dehydrated/certs/dehydrated.example.org/fullchain.pem",
    "lego.example.org": "/etc/lego/certificates/lego.example.org.crt",
    "ansible.example.org": "/etc/ssl/ansible.pem",
}


@dataclass
class Site:
    folder: Path
    output: str

    def testbed(self, command, *arguments, **options):
        return call(self.folder, command, "-i", NAME, *arguments, **options)

    def on_mail(self, command, **options):
        return self.testbed("ssh", "mail", command, **options)


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def fetch_from_pypi(folder, scratch):
    """Give the project certbot for Debian 12's Python, and the collection community.crypto."""
    install_for_node(scratch / "pip", "certbot", "typing-extensions")
    shutil.make_archive(folder / "pip", "tar", scratch, "pip")
    pins = (ROOT / "requirements/vm.txt").read_text().splitlines()
    ansible = next(line for line in pins if line.startswith("ansible=="))
    pip = [sys.executable, "-m", "pip", "--quiet"]
    subprocess.run([*pip, "download", "--no-deps", "--dest", scratch, ansible], check=True)
    with zipfile.ZipFile(next(scratch.glob("ansible-*.whl"))) as wheel:
        names = [
            name for name in wheel.namelist() if name.startswith("ansible_collections/community/crypto/")
        ]
        wheel.extractall(folder / "collections", names)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    fetch_from_pypi(folder, tmp_path_factory.mktemp("fetched"))
    write_certificates(folder / "company")
    hosts = {"web": {"ansible_host": WEB}, "mail": {"ansible_host": MAIL}}
    variables = {"ansible_user": "deploy", "pip_certbot": PIP_CERTBOT, "webhook": WEBHOOK, "token": TOKEN}
    write(folder / "hosts", yaml.safe_dump({"all": {"hosts": hosts, "vars": variables}}))
    write(folder / "ansible.cfg", "[ssh_connection]\npipelining = true\n")
    write(folder / "site.yml", PLAYBOOK)
    write(folder / "announce.yml", ANNOUNCEMENT)
    write(folder / f"inventories/{NAME}/cluster.yml", yaml.safe_dump(TWIN))
    write(folder / f"roles/{NAME}/system.yml", f"title: {NAME}\n{OPEN_UNITS}\n{OPEN_LOAD}\n")
    with cluster(folder, NAME) as output:
        yield Site(folder, output)


def assert_stand_ins_answer(site):
    """Without a playbook, a unit renews a certificate and calls the webhook, and the site is verified."""
    in_unit = "systemd-run --quiet --wait --pipe"
    chain = CHAINS["pip.example.org"]
    before, after, answer, *page = site.on_mail(
        f"set -e; openssl x509 -noout -serial -in {chain};"
        f"{in_unit} {PIP_CERTBOT} renew --quiet --force-renewal --no-random-sleep-on-renew 2> /tmp/log;"
        f"openssl x509 -noout -serial -in {chain}; openssl verify -untrusted {chain} {chain} > /dev/null;"
        f"curl -fsS -d text {WEBHOOK}; echo; curl -fsS https://shop.example.org/"
    ).split()
    assert before != after
    assert (answer, page) == ("ok", ["Add", "to", "cart"])


def test_each_client_has_a_valid_certificate_and_none_has_called_the_outside(site):
    checks = [
        f"openssl verify -verify_hostname {name} -untrusted {file} {file}" for name, file in CHAINS.items()
    ]
    site.on_mail(" && ".join(checks))
    assert "api.cloudflare.com" not in site.output


def test_ordered_names_lead_to_the_site_and_others_do_not(site):
    expected = {
        "shop.example.org": WEB,
        "lego.example.org": MAIL,
        "www.apps.example.org": MAIL,
        "www.shop.example.org": OUTSIDE_ADDRESS,
        "files.hooks.slack.com": OUTSIDE_ADDRESS,
        "example.org": OUTSIDE_ADDRESS,
    }
    lines = site.on_mail(f"getent hosts {' '.join(expected)}").splitlines()
    assert {name: address for address, name in map(str.split, lines)} == expected


def test_the_hosts_trust_the_listed_authority_and_no_other(site):
    site.on_mail("cd /etc/company && openssl verify server.pem && ! openssl verify stranger.pem")


def test_this_machine_trusts_neither_the_twins_authority_nor_the_listed_one(site, tmp_path):
    chain = tmp_path / "chain.pem"
    chain.write_text(site.on_mail(f"cat {CHAINS['lego.example.org']}"))
    for file in (chain, site.folder / "company/server.pem"):
        assert subprocess.run(["openssl", "verify", "-untrusted", file, file], check=False).returncode == 2


def test_the_proposed_load_verifies_the_certificate_and_the_verdict_lists_the_stand_ins(site):
    load = yaml.safe_load((site.folder / f"roles/{NAME}/system.yml").read_text())["load"]
    assert (load["headers"], load["verify_certificate"]) == ({"Host": "shop.example.org"}, True)
    site.testbed("run", "announce.yml")
    assert_judged(last_results(site.folder), "stand_ins", "pass")
    run = site.folder / "runs/latest"
    used = {(one["name"], one["caller"], one["task"]) for one in record(run)["stood_in"] if one["caller"]}
    assert used == {
        ("shop.example.org", "web", ""),
        *((name.replace("www", "*"), "mail", "") for name in CHAINS),
        ("hooks.slack.com", "mail", "Tell the team"),
        ("hooks.slack.com", "web", "Announce it"),
        ("eu.ping.example", "the controller", "Ping the monitor"),
    }
    assert all(name in site.output for name, _caller, _task in used)


def test_neither_the_list_nor_the_observer_has_the_path_or_the_body_of_a_notification(site):
    (observer,) = (path for path in LAB.glob("nodes/*") if path.name not in ("web", "mail"))
    places = [LAB / "stood-in.json", observer / "disk/upper", site.folder / "runs"]
    found = subprocess.run(["grep", "-rlsF", TOKEN, *places], capture_output=True, text=True, check=False)
    assert found.stdout == ""


def test_the_stand_ins_answer_after_a_reset(site):
    site.testbed("reset")
    assert_stand_ins_answer(site)


def test_the_stand_ins_answer_in_a_lab_that_has_booted_from_the_kept_state(site):
    listed = json.loads((LAB / "stood-in.json").read_text())
    site.testbed("down", "--keep")
    assert "hooks.slack.com" in site.testbed("up", "--kept")
    assert json.loads((LAB / "stood-in.json").read_text()) == listed
    assert_stand_ins_answer(site)


def test_without_the_keys_the_next_deployment_removes_the_stand_ins_and_the_trust(site):
    plain = {
        key: value for key, value in TWIN["twin"].items() if key not in ("stand_ins", "trusted_authorities")
    }
    write(site.folder / f"inventories/{NAME}/cluster.yml", yaml.safe_dump({**TWIN, "twin": plain}))
    write(site.folder / f"roles/{NAME}/system.yml", f"title: {NAME}\nunits: [ssh]\nload: 'true'\n")
    write(site.folder / "site.yml", "- {hosts: all, gather_facts: false, tasks: []}")
    site.testbed("up")
    assert not (LAB / "stood-in.json").exists()
    lines = site.on_mail("getent hosts hooks.slack.com shop.example.org").splitlines()
    assert [line.split()[0] for line in lines] == [OUTSIDE_ADDRESS] * 2
    site.on_mail('! openssl verify /etc/company/server.pem && [ -z "$REQUESTS_CA_BUNDLE" ]')
