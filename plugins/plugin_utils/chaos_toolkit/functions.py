# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Map functions of the Chaos Toolkit's drivers for Kubernetes, EC2 and Toxiproxy to faults."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Mapping
from typing import Any

from ...module_utils.quantities import as_number
from .words import CLEAN_SHUTDOWN, Activity, Begin, End, Params, Surroundings, Unmapped


def called(provider: Mapping[str, Any], around: Surroundings) -> Activity:
    """Return the start or end of a fault for an action of type python, if it has one; raises Unmapped."""
    function = f"{provider.get('module')}.{provider.get('func')}"
    if function not in PYTHON:
        raise Unmapped("provider.func", "this function has no counterpart")
    return PYTHON[function](_mapping(provider, "arguments", "provider"), around)


def _mapping(holder: Mapping[str, Any], key: str, where: str = "provider.arguments") -> Params:
    """Return the arguments under a key, without those that are null."""
    given = holder.get(key) or {}
    if not isinstance(given, Mapping):
        raise Unmapped(f"{where}.{key}", f"{given!r} is not a mapping")
    return {str(name): value for name, value in given.items() if value is not None}


def _require_only(arguments: Params, *allowed: str) -> None:
    for key in arguments:
        if key not in allowed:
            raise Unmapped(f"provider.arguments.{key}", "it has no counterpart")


def _whole(arguments: Params, key: str, default: int | None = None, least: int = 0) -> int:
    value = as_number(arguments.get(key, default))
    if (
        isinstance(value, bool)
        or not isinstance(value, (int, float))
        or not least <= value < 1e9
        or value % 1
    ):
        raise Unmapped(f"provider.arguments.{key}", f"{value!r} is not a whole number from {least}")
    return int(value)


def _flag(arguments: Params, key: str, default: bool = False) -> bool:
    """Return a boolean argument. The text "false" is refused: it is true for the toolkit."""
    value = arguments.get(key, default)
    if value not in (True, False, "true", "True"):
        raise Unmapped(f"provider.arguments.{key}", f"{value!r} is not true or false, without quotes")
    return bool(value)


def _matching(arguments: Params, key: str, around: Surroundings) -> list[str]:
    pattern = str(arguments.get(key, ""))
    try:
        nodes = [name for name in sorted(around.nodes) if re.search(pattern, name)]
    except re.error:
        raise Unmapped(f"provider.arguments.{key}", f"{pattern!r} is not a regular expression") from None
    if not nodes:
        raise Unmapped(f"provider.arguments.{key}", f"{pattern!r} matches no node of the cluster")
    return nodes


def _some(candidates: list[str], wanted: int, at_random: bool, around: Surroundings) -> Any:
    """Return the `nodes` of a condition."""
    if wanted >= len(candidates) or not at_random:
        return candidates[:wanted]
    if len(candidates) < len(around.nodes):
        raise Unmapped("provider.arguments.rand", "random nodes can only be drawn from all nodes")
    return {"random": wanted}


def _ignored_labels(arguments: Params) -> str:
    return "label_selector is ignored, as nodes have no labels" if arguments.get("label_selector") else ""


def _terminate_pods(arguments: Params, around: Surroundings) -> Activity:
    """Map to a process fault: systemd restarts the processes, as a controller replaces a pod."""
    allowed = ("label_selector", "name_pattern", "all", "rand", "mode", "qty", "grace_period", "ns", "order")
    _require_only(arguments, *allowed)
    for key, words in (("order", ["alphabetic"]), ("mode", ["fixed", "percentage"])):
        if arguments.get(key, words[0]) not in words:
            raise Unmapped(f"provider.arguments.{key}", f"{arguments[key]!r} has no counterpart")
    nodes = _matching(arguments, "name_pattern", around)
    if not _flag(arguments, "all"):
        wanted = _whole(arguments, "qty", 1, least=1)
        wanted = math.ceil(wanted * len(nodes) / 100) if arguments.get("mode") == "percentage" else wanted
        nodes = _some(nodes, wanted, _flag(arguments, "rand"), around)
    action = "terminate" if _whole(arguments, "grace_period", -1, least=-1) else "kill"
    return Begin({"type": "process", "action": action, "nodes": nodes}, differs=_ignored_labels(arguments))


def _delete_nodes(arguments: Params, around: Surroundings) -> Activity:
    """Map to a power fault. As in the driver, `rand` is one random node, and `count` that many."""
    _require_only(arguments, "label_selector", "name", "all", "rand", "count", "grace_period_seconds")
    nodes = _matching(arguments, "name", around)
    if not _flag(arguments, "all"):
        count = 1 if _flag(arguments, "rand") else _whole(arguments, "count", 0)
        nodes = _some(nodes, count or 1, count > 0, around)
    differs = filter(None, ("the nodes lose their power, without a grace period", _ignored_labels(arguments)))
    return Begin({"type": "power", "action": "off", "nodes": nodes}, differs="; ".join(differs))


def _instances(arguments: Params, around: Surroundings) -> list[str]:
    given = arguments.get("instance_ids", arguments.get("instance_id"))
    key = "instance_ids" if "instance_ids" in arguments else "instance_id"
    if not given:
        raise Unmapped("provider.arguments", "no instance is given")
    return [
        around.node(one, f"provider.arguments.{key}")
        for one in (given if isinstance(given, list) else [given])
    ]


def _power(action: str) -> Callable[[Params, Surroundings], Activity]:
    def begin(arguments: Params, around: Surroundings) -> Activity:
        _require_only(arguments, "instance_id", "instance_ids", "force")
        nodes = _instances(arguments, around)
        if action == "off" and not _flag(arguments, "force"):
            raise Unmapped("provider.arguments.force", f"{CLEAN_SHUTDOWN}; set it to true to cut the power")
        return Begin({"type": "power", "action": action, "nodes": nodes}, ("power",))

    return begin


def _start_instances(arguments: Params, around: Surroundings) -> Activity:
    _require_only(arguments, "instance_id", "instance_ids")
    return End(("power",), _instances(arguments, around))


def _create_proxy(arguments: Params, around: Surroundings) -> Activity:
    """Remember the node and port behind a proxy; the proxy itself is not needed."""
    node = around.node(arguments.get("upstream_host"), "provider.arguments.upstream_host")
    if not _flag(arguments, "enabled", True):
        raise Unmapped("provider.arguments.enabled", "a disabled proxy has no counterpart")
    ports = {"ports": [_whole(arguments, "upstream_port")]} if "upstream_port" in arguments else {}
    around.proxies[str(arguments.get("proxy_name"))] = {"nodes": [node], **ports}
    return None


def _toxic(arguments: Params, around: Surroundings) -> Activity:
    """Map a downstream toxic to a fault on the packets that the node sends to its clients."""
    _require_only(arguments, "for_proxy", "toxic_name", "toxic_type", "stream", "toxicity", "attributes")
    if arguments.get("stream", "downstream") != "downstream":
        raise Unmapped("provider.arguments.stream", "only outgoing packets can be impaired")
    if as_number(arguments.get("toxicity", 1)) != 1:
        raise Unmapped("provider.arguments.toxicity", "a link can only be impaired for all connections")
    proxy = str(arguments.get("for_proxy"))
    behind = around.proxies.get(proxy) or {"nodes": [around.node(proxy, "provider.arguments.for_proxy")]}
    attributes, kind = _mapping(arguments, "attributes"), arguments.get("toxic_type")
    if kind == "latency":
        _require_only(attributes, "latency", "jitter")
        link, differs = {"delay": f"{_whole(attributes, 'latency')}ms"}, ""
        if jitter := _whole(attributes, "jitter", 0):
            link["jitter"] = f"{jitter}ms"
    elif kind == "bandwidth":
        _require_only(attributes, "rate")
        link, differs = {"rate": f"{_whole(attributes, 'rate') * 8}kbit"}, "all connections share the rate"
    else:
        raise Unmapped("provider.arguments.toxic_type", f"{kind!r} has no counterpart")
    condition = {"type": "link", **behind, "peers": list(around.observers), **link}
    return Begin(
        condition, ("toxic", proxy, str(arguments.get("toxic_name"))), exclusive=True, differs=differs
    )


def _named_toxic(kind: str, *attributes: str) -> Callable[[Params, Surroundings], Activity]:
    def begin(arguments: Params, around: Surroundings) -> Activity:
        _require_only(arguments, "for_proxy", "toxic_name", *attributes)
        given = {key: arguments[key] for key in attributes if key in arguments}
        rest = {key: value for key, value in arguments.items() if key not in attributes}
        return _toxic({**rest, "toxic_type": kind, "attributes": given}, around)

    return begin


def _delete_toxic(arguments: Params, around: Surroundings) -> Activity:
    return End(("toxic", str(arguments.get("for_proxy")), str(arguments.get("toxic_name"))))


def _delete_proxy(arguments: Params, around: Surroundings) -> Activity:
    return End(("toxic", str(arguments.get("proxy_name"))))


PYTHON: dict[str, Callable[[Params, Surroundings], Activity]] = {
    "chaosk8s.pod.actions.terminate_pods": _terminate_pods,
    "chaosk8s.node.actions.delete_nodes": _delete_nodes,
    "chaosaws.ec2.actions.stop_instance": _power("off"),
    "chaosaws.ec2.actions.stop_instances": _power("off"),
    "chaosaws.ec2.actions.restart_instances": _power("reboot"),
    "chaosaws.ec2.actions.start_instances": _start_instances,
    "chaostoxi.proxy.actions.create_proxy": _create_proxy,
    "chaostoxi.proxy.actions.delete_proxy": _delete_proxy,
    "chaostoxi.toxic.actions.create_toxic": _toxic,
    "chaostoxi.toxic.actions.create_latency_toxic": _named_toxic("latency", "latency", "jitter"),
    "chaostoxi.toxic.actions.create_bandwith_degradation_toxic": _named_toxic("bandwidth", "rate"),
    "chaostoxi.toxic.actions.delete_toxic": _delete_toxic,
}
