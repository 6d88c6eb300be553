# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Generate the systemd units that keep a topology across reboots; pure."""

from __future__ import annotations

from ..paths import AGENT
from .part import NFQUEUE, Part

LAYOUT = "foundation-testbed-topology.service"
ROUTER = "foundation-testbed-router.service"
LATENCY = "foundation-testbed-latency.service"
ALL = (LAYOUT, ROUTER, LATENCY)

_PACKAGE = "ansible_collections.foundation.testbed.plugins.module_utils.topology"
_INSTALL = "\n[Install]\nWantedBy=multi-user.target\n"


def units(part: Part) -> dict[str, str]:
    """Return the text of each unit that a node needs, by name; none for a full mesh without latency."""
    if part.complete and not part.held_ms():
        return {}
    texts = {LAYOUT: _layout()}
    if part.routed:
        texts[ROUTER] = _program("router", "Reroute when a link of the topology fails", nice=-10)
    if part.held_ms() and part.backend == NFQUEUE:
        texts[LATENCY] = _program("latency", "Delay packets on the links of the topology", nice=-15)
    return texts


def _layout() -> str:
    return (
        "# Which nodes may send frames here, which ones this node forwards for, and its links' latency.\n"
        "[Unit]\n"
        "Description=Set up the topology of the testbed\n"
        "After=network-pre.target systemd-networkd.service\n"
        "Before=network-online.target\n"
        "\n[Service]\n"
        "Type=oneshot\n"
        "RemainAfterExit=yes\n"
        f"Environment=PYTHONPATH={AGENT}\n"
        f"ExecStart=/usr/bin/python3 -m {_PACKAGE}.layout up\n"
        f"ExecStop=/usr/bin/python3 -m {_PACKAGE}.layout down\n"
        "TimeoutStartSec=60\n" + _INSTALL
    )


def _program(name: str, about: str, nice: int) -> str:
    return (
        f"# {about}. Faults must not stop it early.\n"
        "[Unit]\n"
        f"Description={about}\n"
        f"BindsTo={LAYOUT}\n"
        f"After={LAYOUT}\n"
        "StartLimitIntervalSec=0\n"
        "\n[Service]\n"
        f"Environment=PYTHONPATH={AGENT}\n"
        f"ExecStart=/usr/bin/python3 -m {_PACKAGE}.{name}\n"
        f"Nice={nice}\n"
        "OOMScoreAdjust=-900\n"
        "Restart=always\n"
        "RestartSec=1\n" + _INSTALL
    )
