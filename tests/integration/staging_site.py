# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A staging site that knows nothing of the testbed: the example site, deployed by plain ansible-playbook.

Its hosts are containers. Afterwards, they lose apt and dpkg, the balancers keep their Python elsewhere, and
the web servers get firewalld and ufw, which drop pings.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys

from support import ROOT, STATE_DIR

LAB = "staging"
NETWORK = "10.120.0"
HOSTS = {"lb1": 11, "lb2": 12, "web1": 21, "web2": 22, "cache1": 31}
KEYS = STATE_DIR / "labs" / LAB / "ssh"
PACKAGES = [
    "curl", "firewalld", "haproxy", "keepalived", "libnginx-mod-http-lua", "lua-nginx-redis", "nginx",
    "redis-server", "socat", "sudo", "ufw",
]  # fmt: skip
NEW_SERVER = """
rm -r /etc/foundation-testbed
useradd -m deploy; cp -r /root/.ssh /home/deploy/; chown -R deploy: /home/deploy
echo 'deploy ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/deploy
systemctl disable --now firewalld haproxy keepalived nginx redis-server
mkdir -p /var/lib/apt/periodic; touch /var/lib/apt/periodic/update-success-stamp
echo 'vm.overcommit_memory = 1' > /etc/sysctl.d/60-redis.conf
"""
WITHOUT_APT = "rm -r /usr/bin/apt* /usr/bin/dpkg* /var/lib/dpkg /usr/bin/ping /usr/bin/stress-ng"
OTHER_PYTHON = "ln -s $(realpath /usr/bin/python3) /opt/python; rm /usr/bin/python3"
FIREWALLS = {
    "web1": """
        systemctl disable --now nftables
        sed -i 's/^IPv6_rpfilter=.*/IPv6_rpfilter=no/' /etc/firewalld/firewalld.conf
        firewall-offline-cmd --add-service=http; firewall-offline-cmd --add-icmp-block=echo-request
        systemctl enable --now firewalld; firewall-cmd --state
    """,
    "web2": """
        systemctl disable --now nftables
        sed -i '/echo-request/s/ACCEPT/DROP/' /etc/ufw/before.rules
        ufw logging off; ufw allow 22/tcp; ufw allow 80/tcp; ufw --force enable; systemctl enable ufw
    """,
}


def on(host, script, user="deploy"):
    login = ["-F", os.devnull, "-i", KEYS / "id_ed25519", f"-oUserKnownHostsFile={KEYS / 'known_hosts'}"]
    return _run(["ssh", *login, f"{user}@{NETWORK}.{HOSTS[host]}", "sudo sh -e"], input=script)


def create(folder):
    nodes = [
        {
            "name": name, "address": f"{NETWORK}.{number}", "images": "{{ image.nodes[0].images }}",
            "memory_bytes": 2**29, "cpus": 1.0, "pids": 512,
        }
        for name, number in HOSTS.items()
    ]  # fmt: skip
    lab = {"testbed_id": LAB, "nodes": nodes, "subnet": f"{NETWORK}.0/24", "gateway": f"{NETWORK}.1"}
    image = {"nodes": [{"name": "any", "packages": PACKAGES}]}
    _on_this_machine(
        folder.parent,
        {"foundation.testbed.container_image": image, "register": "image"},
        {"foundation.testbed.container_lab": {**lab, "timeout_s": 120}},
    )
    for host in HOSTS:
        on(host, NEW_SERVER, user="root")
    _write_repository(folder)
    _run(["ansible-playbook", "site.yml"], cwd=folder)
    for host in HOSTS:
        on(host, FIREWALLS.get(host, OTHER_PYTHON if host.startswith("lb") else ""))
        on(host, WITHOUT_APT)
    with (folder / "group_vars/lb.yml").open("a") as variables:
        variables.write("ansible_python_interpreter: /opt/python\n")


def remove(folder):
    _on_this_machine(
        folder.parent, {"foundation.testbed.container_lab": {"testbed_id": LAB, "state": "absent"}}
    )


def _write_repository(folder):
    shutil.copytree(ROOT / "examples/site", folder)
    for name in ("hosts", "group_vars/all/site.yml"):
        file = folder / "inventories/staging" / name
        file.write_text(file.read_text().replace("10.103.0", NETWORK).replace("ens18", "host0"))
    logins = {
        "keys": str(KEYS),
        "ansible_ssh_private_key_file": "{{ keys }}/id_ed25519",
        "ansible_ssh_common_args": "-o UserKnownHostsFile={{ keys }}/known_hosts",
    }
    (folder / "group_vars/all.json").write_text(json.dumps(logins))


def _on_this_machine(folder, *tasks):
    playbook = folder / "lab.yml"
    playbook.write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    python = f"-eansible_python_interpreter={sys.executable}"
    _run(["ansible-playbook", "-ilocalhost,", "-clocal", python, playbook], cwd=ROOT)


def _run(command, input="", **options):
    done = subprocess.run(
        command, input=input, text=True, capture_output=True, check=False, timeout=900, **options
    )
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    return done.stdout
