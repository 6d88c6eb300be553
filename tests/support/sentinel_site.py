# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A small twin with Redis and Sentinel, behind an application whose units have the oddities of real ones.

A request goes from HAProxy over a Unix socket to the application, and through HAProxy again to the primary.
"""

from __future__ import annotations

import yaml

HOSTS = {"app1": "10.105.20.10", "db1": "10.105.20.11", "db2": "10.105.20.12", "db3": "10.105.20.13"}
APP = """
import http.server, os, socket, socketserver, threading

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with socket.create_connection(("127.0.0.1", 6379), 1) as redis:
            redis.sendall(b"INCR visits\\r\\n")
            self.send_response(200 if redis.recv(99).startswith(b":") else 503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_arguments):
        pass

if os.path.exists("/etc/app-admin"):
    threading.Thread(target=http.server.HTTPServer(("", 8081), Handler).serve_forever).start()
if os.path.exists("/run/app.sock"):
    os.remove("/run/app.sock")
os.umask(0)
socketserver.ThreadingUnixStreamServer("/run/app.sock", Handler).serve_forever()
"""
HAPROXY = """
global
    user haproxy
defaults
    timeout connect 500ms
    timeout client 5s
    timeout server 1s
    timeout check 500ms
listen site
    mode http
    bind :80
    server app /run/app.sock
listen redis
    bind 127.0.0.1:6379
    option tcp-check
    tcp-check send info\\ replication\\r\\n
    tcp-check expect string role:master
{% for host in groups.db %}
    server {{ host }} {{ hostvars[host].ansible_host }}:6379 check inter 1s fall 2 rise 1
{% endfor %}
"""
PLAYBOOK = """
- hosts: db
  gather_facts: false
  tasks:
    - apt: {name: [redis-server, redis-sentinel], update_cache: true, install_recommends: false}
    - shell: |
        systemctl stop redis-server redis-sentinel
        sed -i 's/^bind .*/bind 0.0.0.0/; s/^protected-mode .*/protected-mode no/' redis.conf
        echo 'repl-diskless-sync-delay 0' >> redis.conf
        {% if inventory_hostname != 'db1' %}echo 'replicaof {{ primary }} 6379' >> redis.conf{% endif %}

        printf '%s\\n' 'dir /var/lib/redis' 'sentinel monitor main {{ primary }} 6379 2' \\
          'sentinel down-after-milliseconds main 2000' 'sentinel failover-timeout main 5000' > sentinel.conf
        systemctl enable --now redis-server redis-sentinel
      args: {chdir: /etc/redis, creates: /etc/redis/deployed}
      vars: {primary: "{{ hostvars.db1.ansible_host }}"}
    - wait_for: {path: /etc/redis/sentinel.conf, search_regex: "(?s)known-sentinel.*known-sentinel"}
    - wait_for: {path: /etc/redis/sentinel.conf, search_regex: "(?s)known-replica.*known-replica"}
    - copy: {content: "", dest: /etc/redis/deployed}
- hosts: app
  gather_facts: false
  tasks:
    - apt: {name: haproxy, update_cache: true, install_recommends: false}
    - template: {src: haproxy.cfg, dest: /etc/haproxy/haproxy.cfg}
    - copy: {src: app.py, dest: /opt/app.py}
    - shell: |
        cd /etc/systemd/system
        unit() { name=$1; shift; printf '%s\\n' "$@" '[Install]' WantedBy=multi-user.target > $name; }
        unit app.service '[Service]' 'ExecStart=sh -c "while :; do python3 /opt/app.py; sleep 0.5; done"' \\
          Restart=always
        unit worker.service '[Unit]' Wants=app.service '[Service]' 'ExecStart=sleep infinity' Restart=always
        unit legacy.service '[Service]' Type=forking GuessMainPID=no RemainAfterExit=yes \\
          'ExecStart=setsid -f sleep infinity'
        touch /etc/app-admin
        systemctl daemon-reload
        systemctl enable app worker legacy
        systemctl restart app worker legacy haproxy
      args: {creates: /etc/app-admin}
"""
SYSTEM = {
    "title": "site",
    "units": {"app": ["app", "haproxy", "legacy", "worker"], "db": ["redis-sentinel", "redis-server"]},
    "load": f"http://{HOSTS['app1']}/",
    "longest_outage": "10s",
    "outage": {"exempt": ["app"]},
}
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "sentinel",
    "subnet": "10.105.21.0/24",
    "applications": ["site"],
    "partition_tolerance": 1,
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.105.20.0/24"}]},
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
        "site.yml": PLAYBOOK,
        "app.py": APP,
        "haproxy.cfg": HAPROXY,
        "inventories/site/cluster.yml": yaml.safe_dump(TWIN),
        "roles/site/system.yml": yaml.safe_dump(SYSTEM),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder
