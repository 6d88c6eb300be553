# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The example site in a repository, and changes to it for `testbed diff`."""

from __future__ import annotations

import subprocess

from ansible_collections.foundation.testbed.tests.support.example_site import write_twin

SITE = "roles/nginx/templates/site.conf.j2"
NGINX = "roles/nginx/tasks/main.yml"
HEALTH = "    # The page works without Redis"
CONFIGURE = "- name: Configure the site"
SNIPPET = """- name: Write the limits
  ansible.builtin.copy:
    content: "client_max_body_size 2m;"
    dest: /etc/nginx/limits.conf
    mode: "0644"

"""
BASE = [
    (SITE, HEALTH, f"    include limits.conf;\n    location /ws/ {{ deny all; }}\n\n{HEALTH}"),
    (SITE, "server {", "server {\n    listen 8081;\n    return 200;\n}\n\nserver {"),
    ("group_vars/web.yml", "firewall_rules:", "firewall_rules:\n  - tcp dport 8081 accept"),
    (NGINX, CONFIGURE, SNIPPET + CONFIGURE),
]
"""What the example lacks for the changes."""
CHANGES = {
    "harmless": [(SITE, HEALTH, f'    location = /about {{ return 200 "A shop."; }}\n\n{HEALTH}')],
    "dead route": [(SITE, "deny all;", "proxy_pass http://unix:/run/chat.sock;")],
    "closed port": [("group_vars/web.yml", "  - tcp dport 8081 accept\n", "")],
    "lock-out": [
        ("roles/sshd/tasks/main.yml", "PermitRootLogin no", "PermitRootLogin no\n      AllowUsers ops")
    ],
    "after a reboot": [
        ("roles/redis/defaults/main.yml", "redis_starts_at_boot: true", "redis_starts_at_boot: false")
    ],
    "slow restart": [
        ("roles/nginx/templates/restart.conf.j2", "[Service]", "[Service]\nExecStartPre=/bin/sleep 8")
    ],
    # The old file stays, and sets the same limit a second time.
    "on old hosts": [
        (NGINX, "/etc/nginx/limits.conf", "/etc/nginx/limits-site.conf"),
        (SITE, "include limits.conf;", "include limits*.conf;"),
    ],
    "on fresh hosts": [(NGINX, SNIPPET, "")],
    "no restart": [("roles/nginx/templates/restart.conf.j2", "Restart={{ nginx_restart }}", "Restart=no")],
    "idle role": [("roles/backup/tasks/main.yml", "", "- ansible.builtin.ping:\n")],
}


def git(folder, *arguments):
    identity = [
        "-c",
        "user.name=Test",
        "-c",
        "user.email=test@example.com",
        "-c",
        "protocol.file.allow=always",
    ]
    return subprocess.check_output(["git", *identity, *arguments], cwd=folder, text=True)


def commit_all(folder):
    git(folder, "init", "--quiet", "--initial-branch=main")
    git(folder, "add", "--all")
    git(folder, "commit", "--quiet", "--allow-empty", "--message=Deploy")


def edit(folder, edits):
    for name, old, new in edits:
        file = folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        text = file.read_text() if old else ""
        assert old in text, (name, old)
        file.write_text(text.replace(old, new, 1))


def write_repository(folder, name="site"):
    """Commit the example with the files that `testbed new` writes."""
    write_twin(folder, name, None, has_mistakes=False)
    edit(folder, BASE)
    commit_all(folder)
    return folder


def plant(folder, *names):
    """Leave only these changes in the working tree."""
    git(folder, "checkout", "--quiet", ".")
    git(folder, "clean", "--quiet", "--force", "-d")
    for name in names:
        edit(folder, CHANGES[name])
