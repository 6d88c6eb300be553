# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A base for the Containerfile without any registry: Debian 12 with this machine's Python and authorities."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from pathlib import Path

AUTHORITIES = "/usr/local/share/ca-certificates"
SETTINGS = ("ENV PIP_CERT=/etc/ssl/certs/ca-certificates.crt", "ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin")


def import_python_image(engine, name):
    """Give Docker or Podman such an image."""
    prefix = Path(sys.base_prefix).resolve()
    hooks = [
        f'mkdir -p "$1{prefix.parent}"',
        f"copy-in {prefix} {prefix.parent}",
        f'ln -s {prefix}/bin/python3.15 "$1/usr/local/bin/"',
        f"sync-in {AUTHORITIES} {AUTHORITIES}",
        'chroot "$1" update-ca-certificates',
    ]
    options = ["--quiet", "--variant=minbase", "--include=ca-certificates,netbase,tzdata"]
    options += [f"--customize-hook={hook}" for hook in hooks]
    with tempfile.TemporaryDirectory() as folder:
        archive = f"{folder}/root.tar"
        subprocess.run(["mmdebstrap", *options, "bookworm", archive], stdin=subprocess.DEVNULL, check=True)
        subprocess.run(
            [engine, "import", *(f"--change={one}" for one in SETTINGS), archive, name], check=True
        )
