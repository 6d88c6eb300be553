# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The parameters of a link fault, and the rules between them. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..mistake import Mistake
from ..packets.impairment import Impairment
from ..values import (
    Parameter,
    choice,
    flag,
    many,
    names,
    number,
    parse_duration,
    parse_rate,
    percentage,
    quoted,
    whole,
)
from ._link_backend import NETEM, NFQUEUE

# The longest delay, jitter included.
MAX_DELAY_S = 60.0
IMPAIRMENTS = ("delay", "loss", "duplicate", "corrupt", "reorder", "rate")
PARAMETERS: Mapping[str, Parameter] = {
    "delay": Parameter(
        parse_duration, "The delay of every packet. With its jitter, it is at most one minute."
    ),
    "jitter": Parameter(
        parse_duration,
        "The variation of the delay, at most `delay`: half the width of a uniform distribution, or one "
        "standard deviation of a normal one.",
    ),
    "distribution": Parameter(
        choice("uniform", "normal", "pareto"),
        "The distribution of the jitter. `pareto` has a long tail, of at most four jitters. Default: "
        "`uniform`",
    ),
    "in_order": Parameter(
        flag,
        "Makes the jitter change the delay over time, so that no packet overtakes another. Not with "
        "`reorder` or another `distribution`. Default: `false`",
    ),
    "loss": Parameter(percentage, "The share of the packets that are lost."),
    "loss_burst": Parameter(
        number(1, 10_000),
        "The mean number of packets lost in a row; the total stays at `loss`. Bursts are rare, so a "
        "fault of a few seconds may have none, and is then not proved. Default: independent losses",
    ),
    "duplicate": Parameter(percentage, "The share of the packets that arrive twice."),
    "corrupt": Parameter(percentage, "The share of the packets in which one bit is flipped."),
    "reorder": Parameter(percentage, "The share of the packets that skip the delay, and overtake others."),
    "rate": Parameter(parse_rate, "The bandwidth, such as `10mbit`. It includes Ethernet headers."),
    "peers": Parameter(
        names,
        "Impairs only the packets to these nodes, groups, tiers, services, observers or IPv4 addresses. "
        "Default: all other nodes",
    ),
    "protocol": Parameter(
        choice("tcp", "udp", "icmp"),
        "Impairs only the packets of this protocol. Default: all; `tcp` with `ports`",
    ),
    "ports": Parameter(
        many(whole(1, 65535)), "Impairs only the packets from or to these ports. Default: all"
    ),
    "backend": Parameter(
        choice(NETEM, NFQUEUE),
        "The mechanism to use. A node without it refuses the fault. Default: what the node supports",
    ),
}


def parameter_problems(params: Mapping[str, Any]) -> Iterator[Mistake]:
    """Check that an impairment is given, and that the parameters fit together."""
    if not any(params.get(key) for key in IMPAIRMENTS):
        yield Mistake(given="no impairment", allowed=f"at least one of {', '.join(IMPAIRMENTS)}")
    for key, needed in (
        ("jitter", "delay"),
        ("reorder", "delay"),
        ("distribution", "jitter"),
        ("in_order", "delay"),
        ("loss_burst", "loss"),
    ):
        if params.get(key) and not params.get(needed):
            yield Mistake(
                key, given=f"{quoted(params[key])} without {needed}", allowed=f"together with {needed}"
            )
    if params.get("in_order") and params.get("reorder"):
        yield Mistake("in_order", given="together with reorder", allowed="one of them")
    if params.get("in_order") and params.get("distribution") not in (None, "uniform"):
        yield Mistake(
            "distribution", given=f"{quoted(params['distribution'])} with in_order", allowed="uniform"
        )
    delay_s, jitter_s = params.get("delay") or 0.0, params.get("jitter") or 0.0
    if delay_s and jitter_s > delay_s:
        yield Mistake("jitter", given=f"{jitter_s:g} s", allowed=f"at most the delay, {delay_s:g} s")
    if delay_s + jitter_s > MAX_DELAY_S:
        yield Mistake(
            "delay", given=f"{delay_s + jitter_s:g} s with its jitter", allowed=f"at most {MAX_DELAY_S:g} s"
        )
    asked = Impairment.of(params)
    if asked.loss_burst and asked.burst_begin > 1:
        least = asked.loss / (1 - asked.loss)
        yield Mistake(
            "loss_burst",
            given=f"{asked.loss_burst:g} together with a loss of {params['loss']:g} %",
            allowed=f"{least:.2f} or more",
        )
    if params.get("ports") and params.get("protocol", "tcp") == "icmp":
        yield Mistake("protocol", given="'icmp' together with ports", allowed="tcp, udp")
