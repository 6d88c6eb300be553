# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The second nftables table of a partition, which drops the peers' Ethernet frames at the network devices.

It catches what the rules on addresses in `_cut_rules` cannot know: IPv6, multicast, and addresses that come
and go. ARP for the addresses that never move still passes, so connections time out and are not refused. ARP
for any other address is dropped, so that a host cannot claim a floating address across the cut.

It starts and expires as the other table does: each rule needs a set with timeouts.
"""

from __future__ import annotations

import socket
from collections.abc import Mapping, Sequence
from typing import Any, Optional

from ..packets import nft, time_window
from ._reach import MULTICAST_PASSED, Reach

FAMILY = "netdev"
HOOKS = {"in": ["ingress"], "out": ["egress"], "both": ["ingress", "egress"]}
_TO_ALL = "ether type { ip, ip6 } ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00"


class CutFrames:
    """The table of one partition. `is_one_sided`: the peers apply no rules, so they drop no multicast.

    Linux has the hook `egress` since 5.16. An older kernel gets only `ingress`, or no table at all, and the
    evidence names what stays open.
    """

    def __init__(self, table: str, reach: Reach, direction: str, match: Sequence[str], is_one_sided: bool):
        self._table = table
        self._reach = reach
        self._match = match
        self._is_one_sided = is_one_sided
        self._wanted = HOOKS[direction] if reach.devices else []
        self._hooks = list(self._wanted)

    def load(self, window: Optional[time_window.Window], timeout_ms: int) -> None:
        """Load as much as the kernel accepts; raises OSError if it then refuses to start it."""
        existing = {name for _index, name in socket.if_nameindex()}
        devices = [device for device in self._reach.devices if device in existing]
        while self._hooks:
            try:
                nft.load(self.ruleset(devices, timeout_ms))
            except RuntimeError:
                self._hooks.pop()
            else:
                jumps = {hook: f"cut_{hook}" for hook in self._hooks}
                time_window.add_jumps(self._table, jumps, window, FAMILY)
                return

    def ruleset(self, devices: Sequence[str], timeout_ms: int) -> str:
        """Return the nft script of the table, without its jumps."""
        names = [f'"{device}"' for device in devices]
        parts = [f"  counter {name} {{ }}" for name in ("dropped_in", "dropped_out", "multicast")]
        parts.append(nft.timed_set("macs", "ether_addr", self._reach.macs, timeout_ms))
        parts.append(nft.timed_set("cables", "ifname", names, timeout_ms))
        for hook in self._hooks:
            rules = "".join(f"    {rule}\n" for rule in self._rules(hook))
            parts.append(f"  chain cut_{hook} {{\n{rules}  }}")
            place = f"hook {hook} devices = {{ {', '.join(names)} }} priority -300"
            parts.append(f"  chain {hook} {{\n    type filter {place}; policy accept;\n  }}")
        return f"table {FAMILY} {self._table} {{\n" + "\n".join(parts) + "\n}\n"

    def _rules(self, hook: str) -> list[str]:
        reach = self._reach
        far_end, device, way = (
            ("saddr", "iifname", "in") if hook == "ingress" else ("daddr", "oifname", "out")
        )
        drop = f"counter name dropped_{way} drop"
        rules = [f"arp saddr ip {{ {', '.join(sorted({*reach.addresses, *reach.own}))} }} return"]
        if reach.controller:
            rules.append(f"{'ip6' if ':' in reach.controller else 'ip'} {far_end} {reach.controller} return")
        frames = f"{device} @cables" if reach.unplugged else f"ether {far_end} @macs"
        rules += [f"{one}{frames} {drop}" for one in self._match]
        if hook == "egress" and self._is_one_sided:
            action = drop if reach.multicast else "counter name multicast"
            rules += [f"{control} return" for control in nft.LINK_CONTROL.values()]
            rules += [f"{one}{_TO_ALL} oifname @cables {action}" for one in self._match]
        return rules

    def evidence(self) -> dict[str, Any]:
        """Return `present`, the dropped `packets` by direction, and what `stays_open`."""
        return self.evidence_of(nft.listing(FAMILY, self._table) if self._hooks else [])

    def evidence_of(self, items: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
        """Summarize an nft listing of the table."""
        counters = {
            item["counter"]["name"]: item["counter"]["packets"] for item in items if "counter" in item
        }
        filled = {item["rule"]["chain"] for item in items if "rule" in item}
        # After a boot, another process has loaded the table, so only the table shows what the kernel took.
        hooks = [item["chain"]["name"] for item in items if "hook" in item.get("chain", {})] or self._hooks
        stays_open = [MULTICAST_PASSED] if counters.get("multicast") else []
        if missing := [hook for hook in self._wanted if hook not in hooks]:
            ways = " and ".join("from" if hook == "ingress" else "to" for hook in missing)
            stays_open.append(
                f"packets {ways} other addresses of its peers than those in the inventory "
                f"(nftables refused the hook {missing[0]})"
            )
        return {
            "present": all({hook, f"cut_{hook}"} <= filled for hook in hooks),
            "packets": {way: counters.get(f"dropped_{way}", 0) for way in ("in", "out")},
            "stays_open": stays_open,
        }
