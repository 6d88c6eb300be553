# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why a boot has opened ports that were filtered after the deployment. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils.services import short_name
from ..records.origins import Origin
from .diagnosis import Diagnosis
from .places import first_few, origin_line

LOADERS = ("nftables", "netfilter-persistent", "iptables", "firewalld", "ufw", "ferm", "shorewall")
"""The units that load a firewall's rules at a boot."""
ADVICE = "Save the rules, and enable the unit that loads them, such as nftables or netfilter-persistent."


def diagnose_firewall(hosts: Sequence[str], words: str, origins: Sequence[Origin]) -> Diagnosis:
    """Explain the lost firewall of some hosts; `words` are a clause on its ports."""
    own = [origin for origin in origins if origin.host in hosts]
    enabled = {short_name(one.name) for one in own if one.verb == "enabled"}
    idle_loaders = set(LOADERS) - enabled
    switches = [
        one for one in own if one.verb in ("started", "disabled") and short_name(one.name) in idle_loaders
    ]
    rules = [one for one in own if one.verb == "filtered"]
    return Diagnosis(
        title="The firewall was not saved",
        cause="firewall not saved",
        why=[f"After a boot, {words}.", ADVICE],
        where=first_few(map(origin_line, [*switches, *rules])),
    )
