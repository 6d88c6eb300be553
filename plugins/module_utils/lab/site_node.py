# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node of a twin, and the files that give it the site's addresses and keep it under control. Pure.

A server of the site sees only the site's interfaces. Its link to the lab lies in a network namespace of its
own, where systemd listens for an ssh server with a configuration of its own. So no firewall, `sshd_config` or
`authorized_keys` of the user can lock the testbed out, and no service or fact of the user sees the lab.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..linux import apt_proxy
from ..linux.lab_socket import lab_socket
from ..node_names import kernel_host_name
from ..paths import EXPORTER_PORT, LAB_NAMESPACE
from .site_server import first_boot_commands, source_of

OUTSIDE_ADDRESS = "192.88.99.1"
"""What every name outside the site resolves to. The address is withdrawn (RFC 7526), so no site has it."""
NS_RECORD = 2
ROOT_SERVER = b"\x01a\x0croot-servers\x03net\x00"
"""A name in the wire format of DNS."""
FOLDER = "etc/foundation-testbed-twin"
UNITS = "etc/systemd/system/foundation-testbed"
SUDO_RULES = "etc/sudoers.d/foundation-testbed"
NETWORK_UNIT = f"{UNITS}-site.service"
"""The only file of a twin's host that has its address in the lab."""
SSHD = "foundation-testbed-sshd"
APT_SETTINGS = "etc/apt/apt.conf.d/99twin"

Files = dict[str, tuple[str, int]]
"""The text and mode of each file, by its path below the node's root."""


@dataclass(frozen=True)
class SiteLink:
    """One interface of a node: its name, its address and prefix length, and the number of its network."""

    name: str
    address: str
    network: int

    @property
    def mac(self) -> str:
        """A MAC address that stays the same across reboots, as that of a real machine does."""
        digest = hashlib.sha256(self.address.encode()).digest()
        return "52:54:01:" + digest[:3].hex(":")


@dataclass(frozen=True)
class SiteNode:
    """A node's part of the site; `gateways` has the router's address and prefix length in each network."""

    links: tuple[SiteLink, ...]
    gateways: tuple[str, ...]
    nameserver: str
    host_lines: tuple[str, ...]
    users: tuple[str, ...]
    is_observer: bool
    runs_containers: bool = False

    @classmethod
    def of(cls, request: Mapping[str, Any]) -> SiteNode:
        """Return the part in a module's options, or in a node's recorded identity."""
        return cls(
            links=tuple(SiteLink(**link) for link in request["links"]),
            gateways=tuple(request["gateways"]),
            nameserver=request["nameserver"],
            host_lines=tuple(request["host_lines"]),
            users=tuple(request["users"]),
            is_observer=request["is_observer"],
            runs_containers=request.get("runs_containers", False),
        )


def site_files(name: str, site: SiteNode, lab_address: str, authorized_key: str) -> Files:
    """Return the files of a node in a twin; `lab_address` includes the prefix length."""
    own = _observer_files(site) if site.is_observer else _server_files(site, authorized_key)
    own[NETWORK_UNIT] = network_unit(site, lab_address)
    started = [path.rpartition("/")[2] for path in own if _starts_at_boot(path)]
    texts = {
        **own,
        "etc/systemd/system/multi-user.target.d/foundation-testbed.conf": (
            f"[Unit]\nWants={' '.join(started)}\n"
        ),
        "etc/hostname": f"{kernel_host_name(name)}\n",
        "etc/hosts": _lines("127.0.0.1 localhost", "::1 localhost ip6-localhost", *_host_lines(name, site)),
        "etc/resolv.conf": f"nameserver {site.nameserver}\n",
    }
    # `visudo -c` refuses a file of sudo with any other mode.
    return {path: (text, 0o440 if path == SUDO_RULES else 0o644) for path, text in texts.items()}


def apt_files() -> Files:
    """Return the files that make apt use only a proxy that the twin has."""
    program = f"{FOLDER}/apt-proxy"
    settings = [f'Acquire::{scheme}::Proxy-Auto-Detect "/{program}";' for scheme in ("http", "https")]
    return {
        program: (f"#!/usr/bin/python3 -IS\n{source_of(apt_proxy)}", 0o755),
        APT_SETTINGS: (_lines(*settings), 0o644),
    }


def _host_lines(name: str, site: SiteNode) -> list[str]:
    """Return the site's lines for a node's /etc/hosts. Many servers must resolve their own `hostname`."""
    host_name = kernel_host_name(name)
    if any(host_name in line.split() for line in site.host_lines):
        return list(site.host_lines)
    address = site.links[0].address.partition("/")[0]
    own = next((line for line in site.host_lines if line.split()[0] == address), address)
    return [f"{own} {host_name}", *(line for line in site.host_lines if line != own)]


def _starts_at_boot(path: str) -> bool:
    """Return whether a file is a unit that no socket starts."""
    return path.startswith(UNITS) and not path.endswith(("@.service", "-metrics.service", ".conf"))


def network_unit(site: SiteNode, lab_address: str) -> str:
    """Return the unit that sets up the links. At boot, the lab's is eth0, and the site's follow."""
    if site.is_observer:  # Prometheus needs the lab's network, and no playbook runs there
        in_lab = ""
        commands = ["ip link set eth0 down", "ip link set eth0 name lab0", "ip -4 address flush dev lab0"]
    else:
        in_lab = f"nsenter --net={LAB_NAMESPACE} "
        commands = [
            f"touch {LAB_NAMESPACE}",
            f"unshare --net={LAB_NAMESPACE} true",
            f"ip link set eth0 netns {LAB_NAMESPACE} name lab0",
        ]
    commands += [f"{in_lab}ip address add {lab_address} dev lab0", f"{in_lab}ip link set lab0 up"]
    # Two steps, as a link may get the name that another one still has.
    for number, _link in enumerate(site.links, 1):
        commands.append(f"ip link set eth{number} name unnamed{number}")
    for number, link in enumerate(site.links, 1):
        commands += [
            f"ip link set unnamed{number} name {link.name} up",
            f"ip address add {link.address} broadcast + dev {link.name}",
        ]
    first = site.links[0]
    commands.append(
        f"ip route add default via {site.gateways[first.network].partition('/')[0]} dev {first.name}"
    )
    return _lines(
        "[Unit]",
        "Description=Addresses of this host",
        "DefaultDependencies=no",
        "Wants=network-pre.target network.target",
        # As early as real interfaces get their names: firewalls and kernel settings refer to these.
        "Before=systemd-sysctl.service nftables.service ufw.service network-pre.target sysinit.target",
        "[Service]",
        "Type=oneshot",
        "RemainAfterExit=yes",
        *(f"ExecStart={command}" for command in commands),
    )


def _observer_files(site: SiteNode) -> dict[str, str]:
    """Return the site's name server. It forwards nothing: all other names lead to the site's router."""
    return {
        f"{FOLDER}/dnsmasq.conf": _lines(
            "keep-in-foreground",
            "no-resolv",
            "no-hosts",
            f"addn-hosts=/{FOLDER}/hosts",
            "local=//",
            "local=/#/",
            f"address=/#/{OUTSIDE_ADDRESS}",
            f"dns-rr=.,{NS_RECORD},{ROOT_SERVER.hex()}",  # a recursive resolver asks for this first
        ),
        f"{FOLDER}/hosts": _lines(*site.host_lines),
        f"{UNITS}-names.service": _lines(
            "[Unit]",
            "Description=Name server of the twin",
            "[Service]",
            f"ExecStart=/usr/sbin/dnsmasq --conf-file=/{FOLDER}/dnsmasq.conf",
            "Restart=always",
        ),
    }


def _server_files(site: SiteNode, authorized_key: str) -> dict[str, str]:
    return {
        **_control_files(authorized_key),
        **_first_boot_files(site),
        # Only a VM has this unit, which asks the hypervisor for the time.
        f"{UNITS}-clock.service.d/lab.conf": _lines(
            "[Unit]",
            "After=foundation-testbed-site.service",
            "[Service]",
            f"NetworkNamespacePath={LAB_NAMESPACE}",
        ),
        f"{UNITS}-metrics.socket": lab_socket("Metrics for the testbed", EXPORTER_PORT),
        f"{UNITS}-metrics.service": _lines(
            "[Service]", f"ExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:{EXPORTER_PORT}"
        ),
        # A real server's resolver learns its name server from the network's configuration.
        "etc/systemd/resolved.conf.d/foundation-testbed.conf": _lines(
            "[Resolve]", f"FallbackDNS={site.nameserver}"
        ),
        # The twin has no DNSSEC, and denies that a name without a dot, such as `org`, exists.
        "etc/unbound/unbound.conf.d/foundation-testbed.conf": _lines(
            "server:", "  val-permissive-mode: yes", "  qname-minimisation: no"
        ),
        SUDO_RULES: _lines(*(f'"{user}" ALL=(ALL:ALL) NOPASSWD: ALL' for user in site.users)),
    }


def _control_files(authorized_key: str) -> dict[str, str]:
    """Return the ssh server on the lab's network. It lets the lab's key log in as any user."""
    return {
        f"{UNITS}-control.socket": lab_socket(
            "Logins of the testbed", 22, "Accept=yes", "MaxConnections=256"
        ),
        f"{UNITS}-control@.service": _lines(
            "[Unit]",
            "Description=Login of the testbed",
            "After=foundation-testbed-first-boot.service",
            "CollectMode=inactive-or-failed",
            "[Service]",
            "ExecStartPre=mkdir -p /run/sshd",  # removed whenever the host's own server stops
            f"ExecStart=-/{FOLDER}/{SSHD} -i -f /{FOLDER}/sshd_config",
            "StandardInput=socket",
            "KillMode=process",  # what a task starts in the background goes on
            "TasksMax=infinity",
            "OOMPolicy=continue",
        ),
        f"{FOLDER}/authorized_keys": _lines(authorized_key),
        f"{FOLDER}/sshd_config": _lines(
            f"HostKey /{FOLDER}/ssh_host_ed25519_key",
            f"AuthorizedKeysFile /{FOLDER}/authorized_keys",
            "AuthenticationMethods publickey",
            "PermitRootLogin yes",
            "StrictModes no",
            "UsePAM yes",  # without it, an account without a password counts as locked
            "MaxSessions 100",
            "AcceptEnv LANG LC_*",
            "Subsystem sftp internal-sftp",
        ),
        f"etc/pam.d/{SSHD}": _lines(
            "auth required pam_permit.so",
            "account required pam_permit.so",
            "session optional pam_env.so",
            "session optional pam_env.so envfile=/etc/default/locale",
            "session [success=1 default=ignore] pam_succeed_if.so quiet uid eq 0",
            "-session optional pam_systemd.so",
            "session required pam_permit.so",
        ),
    }


def _first_boot_files(site: SiteNode) -> dict[str, str]:
    """Return what creates the login users, and completes the lab's ssh server."""
    commands = []
    for user in site.users:
        group = f'$(getent group {user} > /dev/null && echo "--gid {user}")'
        commands += [
            f"getent passwd {user} || useradd --create-home --shell /bin/bash {group} {user}",
            f"install -d -m 700 -o {user} -g $(id -g {user}) ~{user}/.ssh",
            f"install -m 600 -o {user} -g $(id -g {user}) /{FOLDER}/authorized_keys ~{user}/.ssh/",
        ]
    commands += first_boot_commands(site.users)
    commands += [
        f"cp /etc/ssh/ssh_host_ed25519_key /{FOLDER}/",
        # PAM's service is named after the program until OpenSSH 9.7, and by a setting after that.
        f"sshd -t -o PAMServiceName={SSHD} && echo PAMServiceName {SSHD} >> /{FOLDER}/sshd_config",
        f"echo '{SSHD}: ALL' >> /etc/hosts.allow",
        f"ln -s /usr/sbin/sshd /{FOLDER}/{SSHD}",
    ]
    return {
        f"{FOLDER}/first-boot": _lines("mkdir -p /run/sshd", *commands),
        f"{UNITS}-first-boot.service": _lines(
            "[Unit]",
            "Description=First boot of this host",
            f"ConditionPathExists=!/{FOLDER}/{SSHD}",
            "Before=ssh.service sshd.service",
            "[Service]",
            "Type=oneshot",
            f"ExecStart=/bin/sh -e /{FOLDER}/first-boot",
        ),
    }


def _lines(*lines: str) -> str:
    return "".join(f"{line}\n" for line in lines)
