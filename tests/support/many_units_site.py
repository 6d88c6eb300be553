# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One host with 60 small units, of which a request reaches one."""

from __future__ import annotations

import os
import subprocess
import sys

from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.python_path import python_path

HOSTS = "[app]\napp1 ansible_host=10.111.0.11\n"
SERVER = """
import signal, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

resumed = []
signal.signal(signal.SIGCONT, lambda *_: resumed.append(time.monotonic()))

class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        is_down = HAS_DEFECTS and any(12 < time.monotonic() - at < 27 for at in resumed)
        self.send_response(503 if is_down else 200)
        self.end_headers()
        self.wfile.write(b"Out of order" if is_down else b"Welcome to the workshop")

    def log_message(self, *_):
        pass

ThreadingHTTPServer(("", 80), Page).serve_forever()
"""
PLAYBOOK = r"""
- hosts: app
  gather_facts: false
  tasks:
    - copy: {src: server.py, dest: /opt/server.py}
    - unarchive: {src: units.tar, dest: /etc/systemd/system}
      register: files
    - shell: systemctl daemon-reload && systemctl enable --now web /etc/systemd/system/worker-*.service
      when: files.changed
"""
UNIT = """[Unit]
{unit}
[Service]
ExecStart={start}
Restart=always
[Install]
WantedBy=multi-user.target
"""
DEFECTS = {
    # A crash leaves its lock behind, so it never starts again.
    "worker-17": {
        "start": "/bin/sh -ec 'mkdir /run/17.lock; trap \"rmdir /run/17.lock; exit 0\" TERM; sleep 1d & wait'"
        "\nKillMode=mixed"
    },
    # It stops with its neighbour, and nothing starts it again. A fault on both would hide that.
    "worker-31": {"unit": "Requires=worker-30.service\nAfter=worker-30.service"},
}


def write_twin(folder, name, has_defects=False):
    """Write the site into a new folder, and describe its twin; returns the folder.

    With its defects, the server also fails from 12 s after a pause until 27 s after it.
    """
    (folder / "units").mkdir(parents=True)
    (folder / "hosts").write_text(HOSTS)
    (folder / "site.yml").write_text(PLAYBOOK)
    (folder / "server.py").write_text(f"HAS_DEFECTS = {has_defects}{SERVER}")
    starts = {f"worker-{number:02}": "/bin/sleep infinity" for number in range(1, 60)}
    for unit, start in (starts | {"web": "/usr/bin/python3 /opt/server.py"}).items():
        lines = {"unit": "", "start": start} | (DEFECTS.get(unit, {}) if has_defects else {})
        (folder / f"units/{unit}.service").write_text(UNIT.format(**lines))
    subprocess.run(["sh", "-c", "cd units && tar --create --file ../units.tar *"], cwd=folder, check=True)
    new = ["new", name, "--inventory", "hosts", "--playbook", "site.yml"]
    subprocess.run(
        [sys.executable, "-m", command.__name__, *new],
        cwd=folder, env=os.environ | python_path(), check=True, stdout=subprocess.DEVNULL,
    )  # fmt: skip
    return folder
