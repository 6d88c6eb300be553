# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The settings of a twin's stand-in server, and the scripts that install and remove it. Pure."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path

from ...module_utils.lab.site_node import FOLDER, OUTSIDE_ADDRESS, UNITS
from ...module_utils.mistake import Mistake
from ..cluster.site import Site
from ..records.stood_in import StoodIn
from .outside_hosts import ACME_PATTERNS
from .stand_in_server.main import socket_settings
from .stand_in_server.settings import (
    FORWARDS_FILE,
    ISSUER_FILE,
    NAME_SERVER_UNIT,
    PROGRAM_FOLDER,
    SETTINGS_FILE,
    STATE_FOLDER,
    Settings,
    is_among,
)

PACKAGE = "stand_in_server"
SOCKET_FILE = Path(f"/{UNITS}-outside.socket")
SERVICE_FILE = Path(f"/{UNITS}-outside.service")
NAME_SERVER_FILE = f"/{FOLDER}/dnsmasq.conf"
FORWARDS_LINE = f"servers-file={FORWARDS_FILE}"
_DNS_CHALLENGE = re.compile(r"^[^#\n]*\bdns-01\b", re.MULTILINE)


def _acme_hosts(site: Site) -> list[str]:
    return list(ACME_PATTERNS) if site.twin.stand_ins.certificates else []


def _download_host(rule: str) -> str:
    return rule.partition(":")[0].lower()


def stand_in_contradictions(site: Site) -> Iterator[Mistake]:
    """Yield each download and each notified host that could have no effect, as its name leads elsewhere."""
    notified = site.twin.stand_ins.notifications
    played = {"certificates": _acme_hosts(site), "notifications": notified}
    for rule_key, rule in site.twin.open_hosts.items():
        for key, patterns in played.items():
            if is_among(_download_host(rule), patterns):
                given = f"{rule}, for which twin.stand_ins.{key} answers"
                yield Mistake(rule_key, given=given, allowed="a host in only one of them")
    own_names = {name.lower() for line in site.host_lines() for name in line.split()}
    for place, host in enumerate(notified):
        key = f"twin.stand_ins.notifications[{place}]"
        if host in own_names:
            yield Mistake(key, given=f"{host}, a host of the twin", allowed="a host outside the twin")
        elif is_among(host, played["certificates"]):
            given = f"{host}, for which twin.stand_ins.certificates answers"
            yield Mistake(key, given=given, allowed="a host in only one of them")


def mentions_dns_challenge(texts: Iterable[str]) -> bool:
    """Return whether the files of a repository name ACME's challenge by DNS, apart from their comments."""
    return any(_DNS_CHALLENGE.search(text) for text in texts if "dns-01" in text)


def server_settings(
    site: Site, other_hosts: Collection[str], earlier: Sequence[StoodIn], challenges_ansible: bool
) -> Settings:
    """Return the server's settings. No order may lead the `other_hosts`, or any download, to the site."""
    addresses = {name: host.address for name, host in site.hosts.items() if name not in site.observers}
    return Settings(
        address=site.nameserver,
        outside_address=OUTSIDE_ADDRESS,
        acme_hosts=_acme_hosts(site),
        notified_hosts=list(site.twin.stand_ins.notifications),
        outside_hosts=sorted({*other_hosts, *map(_download_host, site.twin.open_hosts.values())}),
        floating_addresses=list(map(str, site.twin.floating_addresses)),
        host_addresses=list(addresses.values()),
        aliases={alias.lower(): addresses[name] for name in addresses for alias in site.hosts[name].aliases},
        earlier_orders={
            entry.name: addresses.get(entry.caller, "")
            for entry in earlier
            if entry.kind == "certificates" and entry.name
        },
        challenges_ansible=challenges_ansible,
    )


def installing_script(settings: Settings, issuer: str, sources: Mapping[str, str]) -> str:
    """Return the shell script that gives the observer the server's `sources`, by name, and starts it anew."""
    files = {PROGRAM_FOLDER / PACKAGE / name: text for name, text in sources.items()}
    files[SETTINGS_FILE] = json.dumps(asdict(settings))
    files[ISSUER_FILE] = issuer
    files[SOCKET_FILE] = _lines(
        "[Unit]",
        "Description=Ports of the twin's stand-ins",
        "[Socket]",
        *socket_settings(settings.address),
        "FreeBind=yes",
        "TriggerLimitIntervalSec=0",
        "[Install]",
        "WantedBy=sockets.target",
    )
    files[SERVICE_FILE] = _lines(
        "[Unit]",
        "Description=Stand-ins for services outside the twin",
        f"Requires={SOCKET_FILE.name}",
        f"After={SOCKET_FILE.name}",
        "StartLimitIntervalSec=0",
        "[Service]",
        f"WorkingDirectory={PROGRAM_FOLDER}",
        f"ExecStart=/usr/bin/python3 -m {PACKAGE}.main",
        "Restart=always",
        "RestartSec=1",
        "[Install]",
        "WantedBy=multi-user.target",
    )
    return _lines(
        f"rm -rf {PROGRAM_FOLDER}",
        f"install -d -m 700 {PROGRAM_FOLDER} {PROGRAM_FOLDER / PACKAGE}",
        f"install -d -m 755 {STATE_FOLDER}",
        f"touch {FORWARDS_FILE}",
        *(f"printf %s {shlex.quote(text)} > {path}" for path, text in files.items()),
        f"if ! grep -qxF {FORWARDS_LINE} {NAME_SERVER_FILE}; then",
        f"  echo {FORWARDS_LINE} >> {NAME_SERVER_FILE}",
        f"  systemctl restart {NAME_SERVER_UNIT}",
        "fi",
        f"systemctl enable --quiet {SOCKET_FILE.name} {SERVICE_FILE.name}",
        f"systemctl stop {SERVICE_FILE.name}",
        f"systemctl restart {SOCKET_FILE.name}",  # it may have other ports now
        f"systemctl start {SERVICE_FILE.name}",
    )


def removing_script() -> str:
    """Return the shell script that removes the server from an observer, if it has one."""
    return _lines(
        f"[ -e {SERVICE_FILE} ] || exit 0",
        f"systemctl disable --quiet --now {SOCKET_FILE.name} {SERVICE_FILE.name}",
        f"sed -i '\\|^{FORWARDS_LINE}$|d' {NAME_SERVER_FILE}",
        f"systemctl restart {NAME_SERVER_UNIT}",
        f"rm -rf {PROGRAM_FOLDER} {STATE_FOLDER} {SOCKET_FILE} {SERVICE_FILE}",
    )


def _lines(*lines: str) -> str:
    return "".join(f"{line}\n" for line in lines)
