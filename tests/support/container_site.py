# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin of `examples/containers`, as its README makes it, or with all three engines."""

from __future__ import annotations

import shutil

import yaml
from ansible_collections.foundation.testbed.tests.support.example_site import ROOT, describe_twin

REDIS = "/usr/bin/redis-server --protected-mode no"
FURTHER_ENGINES = f"""
- hosts: app
  become: true
  tasks:
    - copy:
        dest: /etc/systemd/system/wrapped.service
        content: |
          [Unit]
          Requires=docker.service
          After=docker.service
          [Service]
          ExecStartPre=-/usr/bin/docker rm -f wrapped
          ExecStart=/usr/bin/docker run --rm --name wrapped -p 6380:6379 {{{{ site_base_image }}}} {REDIS}
          Restart=always
          [Install]
          WantedBy=multi-user.target
    - systemd: {{name: wrapped, state: started, enabled: true, daemon_reload: true}}
- hosts: pod
  become: true
  tasks:
    - apt: {{name: [podman, crun, netavark, nftables], install_recommends: false}}
    - command: >-
        podman pull --tls-verify=false --creds {{{{ site_registry_user }}}}:{{{{ site_registry_password }}}}
        {{{{ site_base_image }}}}
    - copy:
        dest: /etc/containers/systemd/quadlet.container
        content: |
          [Container]
          Image={{{{ site_base_image }}}}
          Exec={REDIS}
          PublishPort=6379:6379
          [Service]
          Restart=always
          [Install]
          WantedBy=multi-user.target
    - systemd: {{name: quadlet, state: started, daemon_reload: true}}
    - command: >-
        podman run -d --replace --name bare --restart always -p 6381:6379 {{{{ site_base_image }}}} {REDIS}
    - systemd: {{name: podman-restart, enabled: true}}
"""


def write_twin(folder, name, subnet, has_mistakes=False, has_all_engines=False):
    """Copy the example into a new folder, and describe its twin; returns the folder.

    With all engines, app2 has Docker 26, both have a unit with `docker run`, and pod1 has Podman.
    """
    shutil.copytree(ROOT / "examples/containers", folder)
    if has_all_engines:
        with (
            (folder / "site.yml").open("a") as playbook,
            (folder / "inventories/staging/hosts").open("a") as hosts,
        ):
            playbook.write(FURTHER_ENGINES)
            hosts.write("\n[pod]\npod1 ansible_host=10.104.1.41\n")
    describe_twin(folder, name, has_mistakes)
    file = folder / "inventories" / name / "cluster.yml"
    cluster = yaml.safe_load(file.read_text()) | {"testbed_id": name, "subnet": subnet}
    for node in cluster["nodes"]:
        if has_all_engines and node["name"] in ("app2", "pod1"):
            node["image"] = {"release": "trixie"}
    file.write_text(yaml.safe_dump(cluster))
    return folder
