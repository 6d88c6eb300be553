# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Map `tc` and `iptables` to faults."""

from __future__ import annotations

import re

from ...module_utils.quantities import NUMBER
from .shell import no_counterpart, options
from .words import Activity, Begin, End, Params, Surroundings, Unmapped

_NETEM_KEYS = ("delay", "loss", "duplicate", "corrupt", "reorder", "rate", "distribution")
_RULE_OPTIONS = {"-s": "s", "--source": "s", "-d": "d", "--destination": "d", "-p": "p", "--protocol": "p",
                 "--dport": "port", "--sport": "port", "-j": "j", "--jump": "j"}  # fmt: skip
# Each port of a range is listed in the fault.
MOST_PORTS = 100


def tc(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    """Map `tc qdisc add dev eth0 root netem …`, which affects all that a node sends, also to clients."""
    if words[:2] == ["qdisc", "del"] and "root" in words and "dev" in words[:-1]:
        return End(("tc", words[words.index("dev") + 1]), nodes)
    if words[:3] != ["qdisc", "add", "dev"] or words[4:6] != ["root", "netem"]:
        raise no_counterpart(words)
    device = words[3]
    if device == "lo":
        raise Unmapped("provider.arguments", "netem on the loopback device affects no other node")
    peers = [name for name in around.nodes if [name] != nodes] + around.observers
    link = {"type": "link", "nodes": nodes, "peers": peers, **_netem(words)}
    differs = "" if device.startswith(("eth", "en")) else f"{device} is taken to be the cluster's network"
    return Begin(link, ("tc", device), exclusive=True, differs=differs)


def _netem(words: list[str]) -> Params:
    rest, link = words[6:], Params()
    while rest:
        if len(rest) < 2 or rest[0] not in _NETEM_KEYS:
            raise no_counterpart(words)
        key, value, *rest = rest
        link[key] = _time(value) if key == "delay" else _rate(value) if key == "rate" else value
        if key == "delay" and rest and re.match(NUMBER, rest[0]):
            link["jitter"] = _time(rest.pop(0))
    link = {key: value for key, value in link.items() if not re.fullmatch(r"[0.]+([um]?s|%)?", value)}
    return {"distribution": "uniform", **link} if "jitter" in link else link  # netem's own default


def _time(word: str) -> str:
    """Return a time of tc with its unit; a bare number is microseconds."""
    return f"{word}us" if re.fullmatch(NUMBER, word) else word


def _rate(word: str) -> str:
    """Return a rate of tc in bits; for tc, `mbps` is megabytes."""
    match = re.fullmatch(rf"({NUMBER})(?:([kmgt])(i?))?(bit|bps)?", word.lower())
    if not match:
        return word
    prefix = (1024 if match[3] else 1000) ** " kmgt".index(match[2] or " ")
    return f"{float(match[1]) * prefix * (8 if match[4] == 'bps' else 1):.15g}bit"


def iptables(words: list[str], nodes: list[str], around: Surroundings) -> Activity:
    """Map a rule that drops the packets from or to one node, its deletion, and `-F`."""
    if words in (["-F"], ["-F", "INPUT"], ["-F", "OUTPUT"]):
        return End(("iptables", *words[1:]), nodes)
    if len(words) < 2 or words[0] not in ("-A", "-I", "-D") or words[1] not in ("INPUT", "OUTPUT"):
        raise no_counterpart(words)
    rule = options(words[2:], _RULE_OPTIONS)
    side = "s" if words[1] == "INPUT" else "d"
    if rule.get("j") == "REJECT":
        raise Unmapped("provider.arguments", "REJECT answers the sender, but a partition only drops packets")
    if rule.get("j") != "DROP" or side not in rule or {"s", "d"} <= set(rule):
        raise no_counterpart(words)
    peer = around.node(rule[side].removesuffix("/32"), "provider.arguments")
    undo = ("iptables", words[1], peer, rule.get("p", "all").lower(), rule.get("port", ""))
    if words[0] == "-D":
        return End(undo, nodes, only_first=True)
    groups = {"from": [peer], "to": nodes} if side == "s" else {"from": nodes, "to": [peer]}
    match: Params = {} if rule.get("p", "all") == "all" else {"protocol": rule["p"].lower()}
    if "port" in rule:
        match["ports"] = _ports(rule["port"])
    differs = "packets both from and to these ports are dropped" if "port" in rule else ""
    partition = {"type": "partition", "shape": "one_way", "groups": groups, **match}
    return Begin(partition, undo, side="to" if side == "s" else "from", differs=differs)


def _ports(word: str) -> list[int]:
    match = re.fullmatch(r"([0-9]{1,5})(?::([0-9]{1,5}))?", word)
    ports = range(int(match[1]), int(match[2] or match[1]) + 1) if match else ()
    if not 0 < len(ports) <= MOST_PORTS:
        raise Unmapped("provider.arguments", f"{word!r} is not a port, or a range of up to {MOST_PORTS}")
    return list(ports)
