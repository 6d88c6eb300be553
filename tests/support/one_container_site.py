# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A site of one host, whose one container serves a page. Its playbook needs no network."""

from __future__ import annotations

from pathlib import Path

NEW = ("new", "box", "--inventory", "hosts", "--playbook", "site.yml", "--load", "http://10.95.1.11/")
"""The arguments of the command that describes its twin."""
PACKAGES = "image: {release: trixie, packages: [docker.io, docker-cli, busybox-static]}\n"
"""The line that its `cluster.yml` needs."""
IMAGE = "pages"
PLAYBOOK = f"""
- hosts: box
  gather_facts: false
  tasks:
    - shell: |
        set -e
        mkdir -p /var/tmp/image/bin /var/tmp/image/srv
        cd /var/tmp/image
        cp /usr/bin/busybox bin/
        chroot . /bin/busybox --install -s /bin
        echo Welcome > srv/index.html
        head -c {{{{ files * file_bytes }}}} /dev/urandom | split -a 5 -b {{{{ file_bytes }}}} - srv/
        tar -c --remove-files * | docker import - {IMAGE}
        docker run -d --init --name pages --restart always -p 80:80 {IMAGE} httpd -f -h /srv
"""


def write_site(folder: Path, files: int = 1, file_bytes: int = 1) -> None:
    """Write the site into a new folder; its image has further `files`."""
    folder.mkdir(parents=True)
    host = f"box1 ansible_host=10.95.1.11 files={files} file_bytes={file_bytes}"
    (folder / "hosts").write_text(f"[box]\n{host}\n", encoding="utf-8")
    (folder / "site.yml").write_text(PLAYBOOK, encoding="utf-8")
