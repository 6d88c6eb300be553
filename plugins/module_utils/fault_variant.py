# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a search draws a fault type, and how it makes a drawn fault weaker (docs/dev/adding-a-fault.md)."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Callable, Optional

Keys = Mapping[str, Any]
OFTEN, SOMETIMES, RARELY = 0.7, 0.2, 0.1
FAILOVER, RESTART = "failover", "restart"
ACTS, BEFORE_POWER_CUT, BEFORE_RESTART = "acts", "before a power cut", "before a restart"
ROLLS, BOOTS, ISOLATES, COLD = "rolls", "boots", "isolates", "cold"
CUTS_POWER = "cuts power"
REDEPLOYS = "redeploys"
JOBS = "jobs"
CERTIFICATES = "certificates"
REPLACEMENT = "replacement"
ALERTS = "alerts"
OVERLOAD = "overload"
CRASHES = "crashes"
PAUSES = "pauses"
FROM_PEERS = "from peers"
LISTS_CALLS = "lists calls"
AT_A_CALL = "at a call"


@dataclass(frozen=True)
class Variant:
    """One way to draw a fault type; the search chooses the nodes and the times.

    - `name`: unique among all fault types.
    - `words`: what happens to `{nodes}`; it may use the keys of a level.
    - `levels`: the keys of the condition, as in a scenario, from the weakest fault to the strongest.
    - `weaker`: the variant to try when the weakest level is reached.
    - `chance`: the share of the rounds that may draw it by default; 0 unless every correct system must
      survive it. `providers` limits that default to some providers.
    - `measures`: for a variant that takes one node away, whether it can time a `FAILOVER` or a `RESTART`.
    - `shortest_s`: the shortest length at which it can be proved.
    - `hidden_by`: it cannot be proved beside a fault that `disables` one of these.
    - `fewest_members`: the size of the smallest system in which it means something.
    - `count`: returns the number of its nodes from that of the members.
    - `aim`: returns the keys that name its nodes, from these and the other members; by default `nodes`.
    - `is_outage`: it takes a majority or all members down, which the cluster and the system must allow.
    - `needs`: returns why it cannot be drawn on a node, from the `ClusterView` and the node; empty if it can.
    - `among`: the nodes that it can be drawn on; by default all members.
    - `is_pair`: it hits the connection between two nodes; in an application, only one that is used.
    - `is_action`: it is an operator's action, during which the sweep looks for crash points.
    - `is_promised`: a system's `longest_outage` must hold under it.
    - `in_sweep`: only the sweep uses it. It `ACTS` at the `{points}` that the sweep adds, possibly
      `BEFORE_POWER_CUT` or `BEFORE_RESTART`. The sweep tries them in their order.
    - `first_round`: the keys with which the sweep tries its first level before all others; None if it waits.
    """

    name: str
    words: str
    levels: Sequence[Keys]
    weaker: str = ""
    chance: float = 0.0
    providers: Collection[str] = ()
    shortest_s: float = 0.2
    hidden_by: Collection[str] = ()
    fewest_members: int = 1
    count: Callable[[int], int] = lambda _members: 1
    aim: Optional[Callable[[list[str], list[str]], Keys]] = None
    measures: str = ""
    is_outage: bool = False
    needs: Callable[[Any, str], str] = lambda _cluster, _node: ""
    among: Sequence[str] = ()
    is_action: bool = False
    in_sweep: str = ""
    is_pair: bool = False
    is_promised: bool = False
    first_round: Optional[Keys] = None

    def with_outages(self) -> tuple[Variant, Variant, Variant]:
        """Return this variant of one node, and the same for a majority and for all members."""
        majority = replace(
            self, name=f"{self.name}-majority", weaker=self.name, chance=RARELY, fewest_members=3,
            count=lambda members: members // 2 + 1, measures="", is_outage=True, is_promised=False,
        )  # fmt: skip
        every = replace(
            majority, name=f"{self.name}-all", weaker=majority.name, chance=SOMETIMES, fewest_members=2,
            count=lambda members: members,
        )  # fmt: skip
        return self, majority, every


@dataclass(frozen=True)
class Cell(Variant):
    """A column of the grid, which tries it once on each unit, kind of host or connection. It is never drawn.

    - `title`: the head of the column, and `place` its number from the left. `meaning` explains the title.
      Baselines know the column by its `name`, and `campaign.json` and `--only` by its title.
    - `hits_unit`: it hits one unit, which the grid adds as the key `unit`.
    - `is_needed`: it is tried early, and a search cannot pass without it.
    - `is_mild`: attached hosts allow it without a request.
    - `part`: what it also does in the cells with several faults: it `ROLLS` over the hosts in turn, or it
      `BOOTS` a host while another one `ISOLATES` that; with `COLD`, all hosts start at once.
      One that `CUTS_POWER` does to one host what `COLD` does to all.
      A grid begins with the variants that have `BOOTS`, `CRASHES` or `PAUSES`.
      One that cuts a host `FROM_PEERS` has a cell only for the units whose hosts are connected to each other.
      One that `REDEPLOYS` runs the playbooks of a twin, alone and after other faults.
      One that acts `AT_A_CALL` has a row for each call that has occurred under the one that `LISTS_CALLS`.
    """

    title: str = ""
    meaning: str = ""
    place: int = 0
    hits_unit: bool = False
    is_needed: bool = False
    is_mild: bool = False
    part: Collection[str] = ()


@dataclass(frozen=True)
class RehearsalCell(Cell):
    """A column that the controller carries out, for as long as it needs. Its `kind` is also its `part`.

    `happened` has its words in the past tense. If it `takes_site_down` on purpose, only its own items count.
    """

    kind: str = ""
    happened: str = ""
    takes_site_down: bool = False


def levels(key: str, *values: Any, **same: Any) -> list[Keys]:
    """Return levels that differ in one key."""
    return [{**same, key: value} for value in values]
