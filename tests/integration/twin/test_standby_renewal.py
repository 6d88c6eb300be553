# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A playbook renews a certificate from the controller, and copies it to a standby with a user's timers."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.one_host_site import change_system
from own_project import call, cluster
from rehearsing import by_name, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "standby"
HOSTS = "[web]\nweb1 ansible_host=10.107.0.11\nweb2 ansible_host=10.107.0.12\n"
RENEW = """
- hosts: web
  gather_facts: false
  tasks:
    - command: >-
        certbot certonly --non-interactive --agree-tos --register-unsafely-without-email --keep-until-expiring
        --webroot --webroot-path /var/www/html --domain shop.example.com
      when: inventory_hostname == 'web1'
    - shell: cd /etc/letsencrypt/live/shop.example.com && cat fullchain.pem privkey.pem
      delegate_to: web1
      register: both
    - copy: {dest: /etc/nginx/shop.pem, content: "{{ both.stdout }}\\n"}
    - copy:
        dest: /etc/nginx/conf.d/shop.conf
        content: "server { listen 443 ssl; ssl_certificate shop.pem; ssl_certificate_key shop.pem; }"
    - systemd: {name: nginx, state: reloaded}
      when: inventory_hostname != forgotten | default('')
"""
SITE = """
- hosts: web
  gather_facts: false
  tasks:
    - apt: {name: [nginx, certbot], install_recommends: false}
    - systemd: {name: "{{ item }}", enabled: false, state: stopped}
      loop: [certbot.timer, logrotate.timer]
- import_playbook: renew.yml
- hosts: web2
  gather_facts: false
  vars:
    units: /home/app/.config/systemd/user
    jobs:
      fine: /bin/true
      failing: /bin/ls /no/such/folder
      needy: "/bin/true\\n[Unit]\\nRequires=failing.service\\nAfter=failing.service"
      skipped: "/bin/false\\n[Unit]\\nConditionPathExists=/no/such/folder"
  tasks:
    - user: {name: app}
    - file: {path: "{{ units }}/timers.target.wants", state: directory}
    - copy:
        dest: "{{ units }}/{{ item }}.service"
        content: "[Service]\\nType=oneshot\\nExecStart={{ jobs[item] }}"
      loop: "{{ jobs | list }}"
    - copy: {dest: "{{ units }}/{{ item }}.timer", content: "[Timer]\\nOnCalendar=03:00"}
      loop: "{{ jobs | list }}"
    - file:
        path: "{{ units }}/timers.target.wants/{{ item }}.timer"
        src: ../{{ item }}.timer
        state: link
      loop: "{{ jobs | list }}"
    - command: loginctl enable-linger app
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    for name, text in {"hosts": HOSTS, "site.yml": SITE, "renew.yml": RENEW}.items():
        (folder / name).write_text(text)
    call(folder, "new", NAME, "-i", "hosts", "--playbook", "site.yml", "--load", "http://10.107.0.11/")
    file = folder / "inventories" / NAME / "cluster.yml"
    file.write_text(
        yaml.safe_dump(yaml.safe_load(file.read_text()) | {"testbed_id": NAME, "subnet": "10.77.249.0/24"})
    )
    with cluster(folder, NAME):
        yield folder


def test_the_timers_of_a_lingering_user_run(site):
    jobs = by_name(rehearse(site, NAME, "jobs", 10))
    statuses = {"fine": "passed", "failing": "failed", "needy": "failed", "skipped": "not checked"}
    assert {name: jobs[f"{name}.timer of app"].status for name in statuses} == statuses
    assert "/no/such/folder" in jobs["failing.timer of app"].log


@pytest.mark.parametrize(("forgotten", "status", "stale"), [("none", 0, []), ("web2", 10, ["web2"])])
def test_a_playbook_renews_a_certificate_only_if_it_also_reloads_the_standby(site, forgotten, status, stale):
    change_system(
        site, NAME, rehearse={"renew": {"playbook": "renew.yml", "arguments": f"-e forgotten={forgotten}"}}
    )
    item = by_name(rehearse(site, NAME, "certificates", status))["shop.example.com"]
    assert (item.status, item.hosts) == ("failed" if stale else "passed", stale)
