# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Certificates for tests of TLS."""

from __future__ import annotations

import subprocess
from pathlib import Path

NAME = "server.test"


def write_certificates(folder: Path) -> None:
    """Write NAME.pem and NAME.key for a `ca`, its `server` and its `client`, and for a `stranger`."""
    folder.mkdir(parents=True, exist_ok=True)
    signed = f"-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:{NAME}"
    for name, more in {"ca": "", "stranger": "", "server": signed, "client": signed}.items():
        command = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1"
        command += f" -subj /CN={name} -keyout {name}.key -out {name}.pem {more}"
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
