# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A small twin whose balancer is back soon after a crash, and then answers 503 for ever.

The shop keeps one connection to its store through HAProxy. A new HAProxy takes the store's replica for the
primary until it has checked it, and the replica never answers the shop. keepalived does not watch HAProxy.
"""

from __future__ import annotations

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.open_line import OPEN_UNITS

FLOATING = "10.212.1.10"
HOSTS = {"lb1": "10.212.1.11", "lb2": "10.212.1.12", "app1": "10.212.1.21"}
STORE = """
import socketserver, sys

class Store(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if sys.argv[2] == "primary" or line == b"role\\n":
                self.wfile.write(sys.argv[2].encode())

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", int(sys.argv[1])), Store).serve_forever()
"""
SHOP = """
import http.server, socket, sys, threading, time

lock, store, began = threading.Lock(), None, time.monotonic()

def keep_connected():
    global store
    while True:
        try:
            with lock:
                store = store or socket.create_connection((sys.argv[1], 7000))
                # The first connection of a deployment may meet the replica, too.
                store.settimeout(1 if time.monotonic() < began + 12 else None)
                store.sendall(b"write\\n")
                if not store.recv(99):
                    store = None
        except OSError:
            store = None
        time.sleep(0.05)

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with lock:
            self.send_response(200 if store else 500)
        self.send_header("Content-Length", 0)
        self.end_headers()

    def log_message(self, *_arguments):
        pass

threading.Thread(target=keep_connected).start()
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
    option httpchk GET /
    server app1 {{ hostvars.app1.ansible_host }}:8080 check inter 1s
listen store
    bind :7000
    balance first
    option tcp-check
    tcp-check send role\\n
    tcp-check expect string primary
    server primary {{ hostvars.app1.ansible_host }}:7000 check inter 3s id 2
    server replica {{ hostvars.app1.ansible_host }}:7001 check inter 3s id 1
"""
KEEPALIVED = """
vrrp_instance site {
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 73
    priority {{ 150 if inventory_hostname == 'lb1' else 100 }}
    virtual_ipaddress {
        {{ floating }}/24
    }
}
"""
PLAYBOOK = """
- hosts: app
  gather_facts: false
  vars:
    units:
      primary: /opt/store.py 7000 primary
      replica: /opt/store.py 7001 replica
      shop: /opt/shop.py {{ floating }}
  tasks:
    - copy: {src: "{{ item }}", dest: /opt/}
      loop: [store.py, shop.py]
    - copy:
        dest: /etc/systemd/system/{{ item.key }}.service
        content: |
          [Service]
          ExecStart=python3 {{ item.value }}
          Restart=always
          [Install]
          WantedBy=multi-user.target
      loop: "{{ units | dict2items }}"
    - systemd: {name: "{{ item }}", state: started, enabled: true, daemon_reload: true}
      loop: "{{ units | list }}"
- hosts: lb
  gather_facts: false
  tasks:
    - apt: {name: [haproxy, keepalived], update_cache: true, install_recommends: false}
    - template: {src: haproxy.cfg, dest: /etc/haproxy/haproxy.cfg}
    - template: {src: keepalived.conf, dest: /etc/keepalived/keepalived.conf}
    - file: {path: /etc/systemd/system/haproxy.service.d, state: directory}
    - copy: {content: "[Service]\\nRestartSec=1\\n", dest: /etc/systemd/system/haproxy.service.d/pause.conf}
    - shell: systemctl daemon-reload && systemctl restart haproxy keepalived && touch /etc/deployed
      args: {creates: /etc/deployed}
- hosts: app
  gather_facts: false
  tasks:
    - shell: systemctl restart shop && touch /etc/deployed
      args: {creates: /etc/deployed}
    - uri: {url: "http://{{ floating }}/"}
      register: answer
      until: answer.status == 200
      retries: 20
      delay: 1
"""
SYSTEM = f"title: site\n{OPEN_UNITS}\nload: http://{FLOATING}/\nlongest_outage: 5s\n"
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "hanging",
    "subnet": "10.212.2.0/24",
    "applications": ["site"],
    "partition_tolerance": 1,
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.212.1.0/24"}],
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
        "store.py": STORE,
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
