# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A small twin in which the kernel and systemd do work that a site often leaves to its programs.

- Every host draws its random ports from below 32768.
- The balancer has no socket. Its kernel forwards requests to web1, by direct routing and by NAT. nftables
  does that in place of IPVS, which many kernels lack; the backend gets the same packets from both.
- A socket starts gunicorn at the first request. The playbook sends none, and web2 never gets any.

The first `testbed up` fills in the units and the load.
"""

from __future__ import annotations

from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.open_line import OPEN_LOAD, OPEN_UNITS

HOSTS = {"lb1": "10.105.40.10", "web1": "10.105.40.11", "web2": "10.105.40.12", "cache1": "10.105.40.13"}
DIRECT_ADDRESS = "10.105.40.100"
NAT_ADDRESS = "10.105.40.101"
APP = """
def application(_environment, start_response):
    start_response("200 OK", [("Content-Length", "2")])
    return [b"ok"]
"""
# As with a JVM, one port is random. The other is fixed, but no setting names it.
REPORTER = """
import os, signal, socket

ports = [0, 9404] if os.path.exists("/opt/with-metrics") else [0]
servers = [socket.create_server(("", port)) for port in ports]
signal.pause()
"""
HAPROXY = """
global
    user haproxy
    log 127.0.0.1:514 local0
defaults
    mode http
    log global
    timeout connect 500ms
    timeout client 5s
    timeout server 5s
listen site
    bind :80
    bind :8080
    server app /run/gunicorn.sock
"""
KEEPALIVED = f"""
vrrp_instance site {{
    state MASTER
    interface eth0
    virtual_router_id 40
    advert_int 0.3
    virtual_ipaddress {{
        {DIRECT_ADDRESS}
        {NAT_ADDRESS}
    }}
}}
"""
FORWARDING = f"""
table ip balancer {{
    chain direct {{
        type filter hook input priority 99
        ip daddr {DIRECT_ADDRESS} tcp dport 80 dup to {HOSTS["web1"]} device eth0 drop
    }}
    chain translated {{
        type nat hook prerouting priority dstnat
        ip daddr {NAT_ADDRESS} tcp dport 80 dnat to {HOSTS["web1"]}:8080
    }}
}}
"""
BACKEND_NETWORK = f"""
ip address replace {DIRECT_ADDRESS}/32 dev lo
ip route replace default via {HOSTS["lb1"]} dev eth0 table 80
ip rule add ipproto tcp sport 8080 table 80
"""
PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/sysctl.d/tuning.conf
        content: |
          net.ipv4.ip_local_port_range = 1024 32767
          net.ipv4.ip_forward = {{ ('lb' in group_names) | int }}
          net.ipv4.conf.all.arp_ignore = 1
          net.ipv4.conf.all.arp_announce = 2
          net.ipv4.conf.all.send_redirects = 0
          net.ipv4.conf.eth0.send_redirects = 0
    - command: /lib/systemd/systemd-sysctl /etc/sysctl.d/tuning.conf
    - apt: {name: "{{ packages[group_names[0]] }}", update_cache: true, install_recommends: false}
      vars: {packages: {lb: [keepalived], web: [haproxy, gunicorn], cache: [memcached]}}
    - copy: {src: "{{ group_names[0] }}/", dest: /}
    - shell: systemctl daemon-reload && systemctl enable {{ own }} && systemctl restart {{ own }}
      vars:
        own: "{{ units[group_names[0]] }}"
        units:
          lb: forwarding keepalived
          web: backend-network gunicorn.socket haproxy
          cache: memcached reporter
"""
UNITS = "etc/systemd/system"
AT_BOOT = "[Install]\nWantedBy=multi-user.target\n"
ONCE = "[Unit]\nAfter=network.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\n"
FILES = {
    "lb/etc/keepalived/keepalived.conf": KEEPALIVED,
    "lb/etc/forwarding.nft": FORWARDING,
    f"lb/{UNITS}/forwarding.service": f"{ONCE}ExecStart=nft -f /etc/forwarding.nft\n{AT_BOOT}",
    "web/etc/haproxy/haproxy.cfg": HAPROXY,
    "web/opt/app.py": APP,
    "web/opt/network.sh": BACKEND_NETWORK,
    f"web/{UNITS}/backend-network.service": f"{ONCE}ExecStart=sh -e /opt/network.sh\n{AT_BOOT}",
    f"web/{UNITS}/gunicorn.socket": (
        "[Socket]\nListenStream=/run/gunicorn.sock\n[Install]\nWantedBy=sockets.target\n"
    ),
    f"web/{UNITS}/gunicorn.service": (
        "[Unit]\nRequires=gunicorn.socket\n"
        f"[Service]\nType=notify\nUser=www-data\nExecStart=gunicorn --chdir /opt app\n{AT_BOOT}"
    ),
    "cache/etc/memcached.conf": "-u memcache\n-l 0.0.0.0\n-p 11211\n-U 11211\n",
    "cache/opt/reporter.py": REPORTER,
    "cache/opt/with-metrics": "",
    f"cache/{UNITS}/reporter.service": f"[Service]\nExecStart=python3 /opt/reporter.py\n{AT_BOOT}",
}
SYSTEM = f"title: site\n{OPEN_UNITS}\n{OPEN_LOAD}\nlongest_outage: 10s\noutage: {{exempt: [lb, web]}}\n"
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "tuned",
    "subnet": "10.105.41.0/24",
    "applications": ["site"],
    "partition_tolerance": 1,
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.105.40.0/24"}],
        "floating_addresses": [DIRECT_ADDRESS, NAT_ADDRESS],
    },
    "nodes": [
        {"name": name, "groups": [name[:-1]], "interfaces": {"eth0": address}}
        for name, address in HOSTS.items()
    ],
}


def write_site(folder: Path) -> Path:
    """Write the repository and its twin into a folder; returns the folder."""
    inventory = [f"[{name[:-1]}]\n{name} ansible_host={address}\n" for name, address in HOSTS.items()]
    files = {
        **FILES,
        "hosts": "".join(inventory),
        "site.yml": PLAYBOOK,
        "inventories/site/cluster.yml": yaml.safe_dump(TWIN),
        "roles/site/system.yml": SYSTEM,
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder
