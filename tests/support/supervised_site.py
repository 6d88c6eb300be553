# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A site of one host with a web application and a queue's workers under supervisor.

With `has_mistakes`, the application is not restarted, the worker has too few retries, and the mailer lacks
its folder after a boot. So does the indexer, which runs beside the main program of an ordinary unit.
A lingering user's service and Postfix, whose workers start on demand, are correct in both versions.
"""

from __future__ import annotations

from pathlib import Path

ADDRESS = "10.141.7.11"
SHOP = """
import http.server, sys, time
import redis

queue = redis.Redis(socket_timeout=2)


class Orders(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        queue.rpush("orders", time.time())
        page = b"Thank you for your order"
        self.send_response(200)
        self.send_header("Content-Length", len(page))  # or an answer that a fault cuts off looks whole
        self.end_headers()
        self.wfile.write(page)

    def log_message(self, *_):
        pass


if sys.argv[1] == "web":
    http.server.ThreadingHTTPServer(("", 8000), Orders).serve_forever()
while True:
    queue.blpop("orders", 1)
"""
PROGRAMS = {
    "web": "command=/usr/bin/python3 /opt/shop.py web\nautorestart={{ 'false' if has_mistakes else 'true' }}",
    "worker": "command=/usr/bin/python3 /opt/shop.py work\nautorestart=true\nstartsecs=2\n"
    "startretries={{ 0 if has_mistakes else 100 }}",
    "mailer": "command=/bin/sh -ec 'echo $$ > /run/mailer/pid; exec sleep infinity'",
}
SITE = """
- hosts: web
  gather_facts: false
  tasks:
    - apt: {name: [supervisor, redis-server, python3-redis, postfix], install_recommends: false}
    - systemd: {name: postfix, state: started}
    - copy: {src: shop.py, dest: /opt/shop.py}
    - file: {path: /run/mailer, state: directory, owner: www-data}
    - file: {path: /run/indexer, state: directory}
    - copy: {dest: /etc/tmpfiles.d/shop.conf, content: "d /run/mailer 0755 www-data\\nd /run/indexer\\n"}
      when: not has_mistakes
    - template: {src: web.conf.j2, dest: /etc/supervisor/conf.d/web.conf}
    - template: {src: worker.conf.j2, dest: /etc/supervisor/conf.d/worker.conf}
    - template: {src: mailer.conf.j2, dest: /etc/supervisor/conf.d/mailer.conf}
    - file: {path: /etc/systemd/system/supervisor.service.d, state: directory}
    - copy:
        dest: /etc/systemd/system/supervisor.service.d/order.conf
        content: "[Unit]\\nAfter=redis-server.service\\n"
    - command: supervisorctl update
    - copy:
        dest: /opt/search
        mode: "0755"
        content: |
          #!/bin/sh
          (: > /run/indexer/queue && exec tail -f /run/indexer/queue) &
          exec python3 -m http.server 8001 --directory /usr/share/common-licenses
    - copy:
        dest: /etc/systemd/system/search.service
        content: |
          [Service]
          ExecStart=/opt/search
          Restart=always
          [Install]
          WantedBy=multi-user.target
    - systemd: {name: search, state: started, enabled: true, daemon_reload: true}
    - user: {name: app}
    - file: {path: /home/app/.config/systemd/user/default.target.wants, state: directory, owner: app}
    - copy:
        dest: /home/app/.config/systemd/user/feed.service
        content: "[Service]\\nExecStart=/usr/bin/python3 -m http.server 8002\\nRestart=always\\n"
    - file:
        path: /home/app/.config/systemd/user/default.target.wants/feed.service
        src: ../feed.service
        state: link
    - command: loginctl enable-linger app
    - wait_for: {port: "{{ item }}"}
      loop: [8000, 8001, 8002]
"""


def write_site(folder: Path, has_mistakes: bool) -> None:
    """Write the inventory and the playbook into a folder."""
    (folder / "group_vars").mkdir(exist_ok=True)
    files = {
        "hosts": f"[web]\nweb1 ansible_host={ADDRESS}\n",
        "group_vars/all.yml": f"has_mistakes: {has_mistakes}\n",
        "site.yml": SITE,
        "shop.py": SHOP,
        **{f"{name}.conf.j2": f"[program:{name}]\nuser=www-data\n{own}\n" for name, own in PROGRAMS.items()},
    }
    for name, text in files.items():
        (folder / name).write_text(text)
