# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Data for cloud-init (NoCloud) on the first boot of a machine with a user's image."""

from __future__ import annotations

import base64
import json
import shlex
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Optional

from ..lab.command import run
from ..node_names import kernel_host_name

# File on the machine with the result of its first boot: "ok", or what failed.
OUTCOME = "/var/lib/foundation-testbed/first-boot"
_SCRIPT = "/usr/local/sbin/foundation-testbed-first-boot"
# cloud-init writes these itself
_BY_CLOUD_INIT = ("etc/hostname", "root/.ssh/authorized_keys")

Files = Mapping[str, tuple[str, int]]


def first_boot(packages: Sequence[str], masked: Sequence[str]) -> str:
    """Return the script that installs missing packages, starts no services, and records the result. Pure."""
    names = " ".join(shlex.quote(name) for name in sorted(set(packages)))
    units = " ".join(shlex.quote(unit) for unit in masked)
    return f"""#!/bin/sh
# Packages missing from the image; their services are not started, as their roles do that.
mkdir -p {Path(OUTCOME).parent}
exec > /run/foundation-testbed-first-boot.log 2>&1
systemctl mask --now {units}
missing=
for name in {names}; do
  dpkg-query --show --showformat='${{db:Status-Status}}' "$name" 2> /dev/null | grep -qx installed \\
    || missing="$missing $name"
done
outcome=ok
if [ -n "$missing" ]; then
  export DEBIAN_FRONTEND=noninteractive
  printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d && chmod 755 /usr/sbin/policy-rc.d
  mkdir -p /etc/systemd/system-preset
  echo 'disable *' > /etc/systemd/system-preset/00-foundation-testbed.preset
  options='-o Acquire::Retries=1 -o Acquire::http::Timeout=15 -o DPkg::Lock::Timeout=120'
  {{ apt-get $options -q update && apt-get $options -y -q --no-install-recommends install $missing; }} \\
    || outcome="packages cannot be installed:$missing: $(tail -n 1 /run/foundation-testbed-first-boot.log)"
  rm -f /usr/sbin/policy-rc.d /etc/systemd/system-preset/00-foundation-testbed.preset
fi
echo "$outcome" > {OUTCOME}.new && mv {OUTCOME}.new {OUTCOME}
"""


def user_data(
    name: str,
    files: Files,
    script: str,
    authorized_key: str,
    host_key: tuple[str, str],
) -> str:
    """Return the machine's identity; `host_key` is the private and the public key. Pure."""
    written = {**files, _SCRIPT.lstrip("/"): (script, 0o755)}
    config: dict[str, Any] = {
        "hostname": kernel_host_name(name),
        "manage_etc_hosts": False,
        "preserve_hostname": False,
        "disable_root": False,
        "ssh_pwauth": False,
        "users": [{"name": "root", "lock_passwd": False}],
        "ssh_deletekeys": True,
        "ssh_keys": {"ed25519_private": host_key[0], "ed25519_public": host_key[1]},
        "ssh_authorized_keys": authorized_key.split("\n"),
        "write_files": [
            {
                "path": f"/{path}",
                "encoding": "b64",
                "content": base64.b64encode(text.encode()).decode(),
                "permissions": f"{mode:04o}",
            }
            for path, (text, mode) in sorted(written.items())
            if path not in _BY_CLOUD_INIT
        ],
        "runcmd": [[_SCRIPT]],
    }
    # ASCII JSON is also YAML, and needs no library
    return "#cloud-config\n" + json.dumps(config, indent=1, sort_keys=True) + "\n"


def meta_data(instance: str, name: str) -> str:
    """Return the instance id and host name; a new instance id causes a new first boot. Pure."""
    return json.dumps({"instance-id": instance, "local-hostname": kernel_host_name(name)}) + "\n"


def network_config(mac: str, address: str, gateway: Optional[str], nameservers: Sequence[str]) -> str:
    """Return the configuration of the link with this MAC; `address` includes the prefix length. Pure."""
    link: dict[str, Any] = {"match": {"macaddress": mac}, "addresses": [address], "dhcp4": False}
    if gateway:
        link["routes"] = [{"to": "0.0.0.0/0", "via": gateway}]
    if nameservers:
        link["nameservers"] = {"addresses": list(nameservers)}
    return json.dumps({"version": 2, "ethernets": {"testbed": link}}) + "\n"


def write(target: Path, texts: Mapping[str, str]) -> None:
    """Write the disk that cloud-init reads, for its owner only: it holds a private key. Raises LabError."""
    with tempfile.TemporaryDirectory() as folder:
        for name, text in texts.items():
            (Path(folder) / name).write_text(text, encoding="utf-8")
        target.unlink(missing_ok=True)
        target.touch(mode=0o600)
        run(["xorriso", "-as", "mkisofs", "-quiet", "-V", "cidata", "-J", "-r", "-o", str(target), folder])
