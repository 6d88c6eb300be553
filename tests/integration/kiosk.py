# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One web server with a planted defect: after a crash, it comes back without one of its pages."""

from __future__ import annotations

import yaml

SECRET = "kiosk-secret-4711"
SITE = """
- hosts: web
  gather_facts: false
  tasks:
    - copy: {dest: /srv/prices, content: cheap}
    - copy:
        dest: /etc/systemd/system/kiosk.service
        content: |
          [Service]
          ExecStart=/usr/bin/python3 -m http.server -d /srv 80
          ExecStopPost=-/bin/sh -c 'test $SERVICE_RESULT = signal && test -e /etc/defect && rm /srv/prices'
          Restart=always
          [Install]
          WantedBy=multi-user.target
    - copy: {dest: /etc/defect, content: ""}
      when: has_defect | default(true) | bool
    - systemd: {name: kiosk, state: started, enabled: true, daemon_reload: true}
"""
VERIFY = """
- hosts: web
  gather_facts: false
  tasks:
    - name: Fetch the prices
      uri: {url: "http://{{ hostvars[inventory_hostname].ansible_host }}/prices", use_proxy: false}
      delegate_to: localhost
      vars: {ansible_python_interpreter: /usr/bin/python3}
"""
TESTS = """
def test_the_prices_exist(host):
    assert host.file("/srv/prices").exists, host.ansible.get_variables().get("word")

def test_ansible_reaches_the_host(host):
    assert host.ansible("stat", "path=/etc/systemd/system/kiosk.service")["stat"]["exists"]
"""


def system(address, **keys):
    return {"title": "kiosk", "units": {"web": ["kiosk"]}, "load": f"http://{address}/", **keys}


def scenario(action, duration="8s"):
    fault = {"type": "process", "action": action, "nodes": ["web1"], "at": "2s", "for": "2s"}
    return {"name": action, "system": "kiosk", "duration": duration, "conditions": [fault]}


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content if isinstance(content, str) else yaml.safe_dump(content))
