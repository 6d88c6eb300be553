# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin of one host, whose services are ended by its own jobs and tasks. Each mistake has a name.

`notes` has no handler for SIGHUP, and warns at each start. The container ignores SIGTERM, so a reboot takes
long to begin. The package of `manual` turns restarts off.
"""

from __future__ import annotations

import yaml

ADDRESS = "10.212.3.11"
NOTES = """
import http.server
print("WARNING: notes is running as root", flush=True)
http.server.SimpleHTTPRequestHandler.log_message = lambda *_arguments: None
http.server.ThreadingHTTPServer(("", 8080), http.server.SimpleHTTPRequestHandler).serve_forever()
"""
ROTATION = """/var/log/notes.log {
    daily
{% if 'hook' in mistakes %}
    postrotate
        systemctl kill -s HUP notes
    endscript
{% else %}
    copytruncate
{% endif %}
}
"""
FIREWALL = """
{{ 'flush ruleset' if 'flush' in mistakes else '' }}
table inet own {
    chain input {
        type filter hook input priority 0
        tcp dport 8081 reject with tcp reset
    }
}
"""
PLAYBOOK = """\
- hosts: all
  gather_facts: false
  vars:
    policy: "{{ '' if 'restart' in mistakes else 'Restart=on-failure' }}"
    units:
      notes: "ExecStart=python3 /opt/notes.py\\nRestart=on-failure"
      mailer: "ExecStart=sleep infinity\\n{{ policy }}"
      indexer: "ExecStart=sleep infinity\\n{{ policy }}"
      cleaner: "ExecStart=sleep infinity\\n{{ policy }}"
  tasks:
    - apt: {name: [logrotate, cron, nftables, busybox-static, docker.io], install_recommends: false}
    - template: {src: firewall.nft, dest: /etc/own.nft}
      register: firewall
    - name: Load the firewall
      command: nft -f /etc/own.nft
    - copy: {src: notes.py, dest: /opt/}
    - copy: {content: "A line.\\n", dest: /var/log/notes.log, force: false}
    - template: {src: rotation, dest: /etc/logrotate.d/notes}
    - cron:
        name: nightly
        hour: "4"
        minute: "0"
        job: "{{ 'systemctl reboot' if 'reboot' in mistakes else 'true' }}"
    - copy:
        dest: /etc/systemd/system/{{ item.key }}.service
        content: "[Service]\\n{{ item.value }}\\n[Install]\\nWantedBy=multi-user.target\\n"
      loop: "{{ units | dict2items }}"
    # The testbed does not see this, so the file counts as a package's.
    - shell: >-
        printf '[Service]\\nExecStart=sleep infinity\\n#Restart=always\\n[Install]\\nWantedBy=default.target'
        >/lib/systemd/system/manual.service
      args: {creates: /lib/systemd/system/manual.service}
    - systemd: {name: "{{ item }}", state: started, enabled: true, daemon_reload: true}
      loop: "{{ units | list + ['manual'] }}"
    - shell: >-
        tar -C /bin -c busybox | docker import - base &&
        docker run -d --name shop -p 8081:80 --restart {{ 'no' if 'container' in mistakes else 'always' }}
        base /busybox sh -c 'echo Shop >index.html && exec /busybox httpd -f' && touch /etc/deployed
      args: {creates: /etc/deployed}
    - shell: systemctl restart docker && docker start shop
      when: firewall is changed
"""
SYSTEM = {
    "title": "site",
    "units": {"app": ["notes", "mailer", "indexer", "cleaner", "manual", "docker", "shop.docker"]},
    "loads": {"notes": f"http://{ADDRESS}:8080/", "shop": f"http://{ADDRESS}:8081/"},
    "longest_outage": "5s",
    "single_points": {"app": "60s"},
    "rehearse": True,
    "accepted_reach": "The other units only have to run.",
}
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "culprits",
    "subnet": "10.212.4.0/24",
    "applications": ["site"],
    "partition_tolerance": 1,
    "resource_limits": {"memory": "1G", "disk": "4G", "pids": 4096},
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.212.3.0/24"}],
        "runs_containers": True,
    },
    "nodes": [{"name": "notes.example.org", "groups": ["app"], "interfaces": {"eth0": ADDRESS}}],
}


def set_mistakes(folder, *mistakes):
    """Choose among `hook`, `reboot`, `flush`, `restart` and `container`; the last needs a new twin."""
    (folder / "group_vars").mkdir(exist_ok=True)
    (folder / "group_vars/all.yml").write_text(yaml.safe_dump({"mistakes": list(mistakes)}))


def write_site(folder, *mistakes):
    """Write the repository and its twin into a folder; returns the folder."""
    files = {
        "hosts": f"[app]\nnotes.example.org ansible_host={ADDRESS}\n",
        "site.yml": PLAYBOOK,
        "notes.py": NOTES,
        "rotation": ROTATION,
        "firewall.nft": FIREWALL,
        "inventories/site/cluster.yml": yaml.safe_dump(TWIN),
        "roles/site/system.yml": yaml.safe_dump(SYSTEM),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    set_mistakes(folder, *mistakes)
    return folder
