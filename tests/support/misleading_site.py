# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A small twin whose failures look like something else.

The shop keeps a connection to its store through HAProxy, and answers 503 for 22 s after it has lost that.
Without its catalogue, it answers with an error page and status 200. The unit `guard` fails at its start.
keepalived does not watch HAProxy, which systemd restarts after 2.5 s.
"""

from __future__ import annotations

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.open_line import OPEN_LOAD, OPEN_UNITS

FLOATING = "10.105.72.10"
HOSTS = {"lb1": "10.105.72.11", "lb2": "10.105.72.12", "app1": "10.105.72.21"}
ECHO = """
import socketserver, sys

class Echo(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(line)

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", int(sys.argv[1])), Echo).serve_forever()
"""
SHOP = """
import http.server, secrets, socket, sys, threading, time

FRAME = "<html><title>The corner shop of our town</title><body>%s<p>Page %s of %s</p></body></html>"
GOODS = "<h1>Fresh fruit and vegetables</h1>" + "<li>Apples</li>" * 200
lock, store, next_try = threading.Lock(), None, 0

def asks_store():
    global store, next_try
    with lock:
        if time.monotonic() < next_try:
            return False
        try:
            store = store or socket.create_connection((sys.argv[1], 7000), 1)
            store.sendall(b"ping\\n")
            if store.recv(99):
                return True
        except OSError:
            pass
        if store:
            print("ERROR: lost the store; the next try is in 22 s", flush=True)
            store, next_try = None, time.monotonic() + 22
        return False

def content():
    try:
        socket.create_connection(("127.0.0.1", 7001), 1).close()
        return GOODS
    except OSError:
        return "Sorry, try again later."

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        page = FRAME % (content() if self.path == "/" else "No such page.", secrets.token_hex(), time.ctime())
        self.send_response(404 if self.path != "/" else 200 if asks_store() else 503)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", len(page))
        self.end_headers()
        self.wfile.write(page.encode())

    def log_message(self, *_arguments):
        pass

http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
"""
HAPROXY = """
defaults
    timeout connect 500ms
    timeout client 1h
    timeout server 1h
listen site
    mode http
    bind :80
    server app1 {{ hostvars.app1.ansible_host }}:8080
listen store
    bind :7000
    server app1 {{ hostvars.app1.ansible_host }}:7000
"""
KEEPALIVED = """
vrrp_instance site {
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 72
    priority {{ 150 if inventory_hostname == 'lb1' else 100 }}
    virtual_ipaddress {
        {{ floating }}/24
    }
}
"""
PLAYBOOK = """
- hosts: lb
  gather_facts: false
  tasks:
    - apt: {name: [haproxy, keepalived], update_cache: true, install_recommends: false}
    - template: {src: haproxy.cfg, dest: /etc/haproxy/haproxy.cfg}
    - template: {src: keepalived.conf, dest: /etc/keepalived/keepalived.conf}
    - file: {path: /etc/systemd/system/haproxy.service.d, state: directory}
    - copy: {content: "[Service]\\nRestartSec=2.5\\n", dest: /etc/systemd/system/haproxy.service.d/pause.conf}
    - shell: systemctl daemon-reload && systemctl restart haproxy keepalived && touch /etc/deployed
      args: {creates: /etc/deployed}
- hosts: app
  gather_facts: false
  vars:
    units:
      store: "ExecStart=python3 /opt/echo.py 7000\\nRestart=always"
      catalogue: "ExecStart=python3 /opt/echo.py 7001\\nRestart=always\\nRestartSec=8"
      shop: "ExecStart=python3 /opt/shop.py {{ floating }}\\nRestart=always"
      guard: ExecStart=false
  tasks:
    - copy: {src: "{{ item }}", dest: /opt/}
      loop: [echo.py, shop.py]
    - copy:
        dest: /etc/systemd/system/{{ item.key }}.service
        content: "[Service]\\n{{ item.value }}\\n[Install]\\nWantedBy=multi-user.target\\n"
      loop: "{{ units | dict2items }}"
    - systemd: {name: "{{ item }}", state: started, enabled: true, daemon_reload: true}
      loop: "{{ units | list }}"
    - wait_for: {host: "{{ floating }}", port: 7000}
"""
SYSTEM = f"title: site\n{OPEN_UNITS}\n{OPEN_LOAD}\nlongest_outage: 5s\n"
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "misleading",
    "subnet": "10.105.73.0/24",
    "applications": ["site"],
    "partition_tolerance": 1,
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.105.72.0/24"}],
        "floating_addresses": [FLOATING],
    },
    "nodes": [
        {"name": name, "groups": [name[:-1]], "interfaces": {"eth0": address}}
        for name, address in HOSTS.items()
    ],
}


def write_site(folder):
    """Write the repository and its twin into a folder; returns the folder."""
    inventory = [f"[{name[:-1]}]\n{name} ansible_host={address}\n" for name, address in HOSTS.items()]
    files = {
        "hosts": "".join(inventory),
        "group_vars/all.yml": f"floating: {FLOATING}\n",
        "site.yml": PLAYBOOK,
        "echo.py": ECHO,
        "shop.py": SHOP,
        "haproxy.cfg": HAPROXY,
        "keepalived.conf": KEEPALIVED,
        "inventories/site/cluster.yml": yaml.safe_dump(TWIN),
        "roles/site/system.yml": SYSTEM,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder
