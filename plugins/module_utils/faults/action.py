# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action: do what an operator does, as the system's `system.yml` declares it under `actions`."""

from __future__ import annotations

import signal
from collections.abc import Iterable, Mapping, Sequence
from pathlib import PurePosixPath
from typing import Any, ClassVar, Optional

from ..cluster_view import ClusterView
from ..fault import NETWORK, UNIT, Context, Row, Targets
from ..fault_variant import (
    ALERTS,
    CERTIFICATES,
    JOBS,
    OVERLOAD,
    RARELY,
    REDEPLOYS,
    REPLACEMENT,
    SOMETIMES,
    Cell,
    RehearsalCell,
    Variant,
)
from ..mistake import Mistake
from ..values import Parameter, flag, many, name, not_among
from . import _action_commands as commands
from ._process_words import unit
from ._with_helper import WithHelper, end_helper
from .process import ProcessFault

# What the compiler and the judge need to know of a declared action.
TRAITS = ("stops_node", "changes_members", "rolling")
REDEPLOY = "redeploy"
"""The action that runs the playbooks which have deployed the system. A twin has it by default."""


def is_of_controller(action: Mapping[str, Any]) -> bool:
    """Return whether an action, or a fault of it, runs on the controller and takes as long as it needs."""
    return "playbook" in action or "rehearsal" in action


def rehearsing_action(kind: str) -> str:
    """Return the name of an action that a twin in containers has besides those of `system.yml`."""
    return f"rehearse_{kind}"


_ON_ALL_HOSTS: Mapping[str, Any] = {"count": lambda members: members, "aim": lambda _nodes, _others: {}}


def rehearsal(kind: str, title: str, words: str, on_all_hosts: bool = True, **fields: Any) -> RehearsalCell:
    """Return the variant of a rehearsal, with further `fields` of it (docs/dev/adding-a-column.md)."""
    action = rehearsing_action(kind)

    def needs(cluster: ClusterView, _node: str) -> str:
        declared = (actions.get(action, {}) for actions in cluster.actions.values())
        return "" if any("rehearsal" in each for each in declared) else "only a twin rehearses this"

    return RehearsalCell(
        title.replace(" ", "-"), words, [{"name": action}], shortest_s=30, hidden_by=[UNIT, NETWORK],
        needs=needs, title=title, kind=kind, part=[kind], **fields, **(_ON_ALL_HOSTS if on_all_hosts else {}),
    )  # fmt: skip


def rehearsals() -> dict[str, RehearsalCell]:
    """Return the variants of all rehearsals, by their kinds."""
    return {cell.kind: cell for cell in Action.cells if isinstance(cell, RehearsalCell)}


def _why_not_in_grid(cluster: ClusterView, _node: str) -> str:
    is_in_grid = any(actions.get(REDEPLOY, {}).get("in_grid") for actions in cluster.actions.values())
    return "" if is_in_grid else "a search runs playbooks only on a twin"


class Action(WithHelper):
    """One action on this node; `program` holds `name`, `command`, `undo`, and the `units` that it stops.

    Excuses: With `stops_node`, an exit of the system's units.
    """

    title: ClassVar[str] = "Run an operator's action that the system declares"
    about: ClassVar[Sequence[str]] = (
        "Runs one of the C(actions) in the system's system.yml, such as a snapshot or a restart.",
        "At the end, a command that still runs is killed, the action's C(undo) runs, and the services that "
        "it has stopped are started.",
    )
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "name": Parameter(
            name, "One of the [`actions`](../system.md#actions) in `system.yml`.", required=True, phrase="{}"
        ),
        "twice": Parameter(
            flag, "Only for a playbook: runs it a second time if it has changed something. Default: `false`"
        ),
        "unit": Parameter(
            many(unit), "Only for `rehearse_alerts`: the services that break down. Default: all of the nodes'"
        ),
    }
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "redeployed", "the playbooks run again", [{"name": REDEPLOY}], shortest_s=30,
            hidden_by=[UNIT, NETWORK], needs=_why_not_in_grid, is_promised=True, place=3, part=[REDEPLOYS],
            **_ON_ALL_HOSTS,
        ),
        rehearsal(
            JOBS, "scheduled jobs", "the scheduled jobs run", happened="the scheduled jobs ran", place=40,
            meaning="each timer and cron job runs once, and the logs are rotated", is_promised=True,
        ),
        rehearsal(
            CERTIFICATES, "certificates renewed", "each certificate is due", place=41,
            happened="the certificates were due",
            meaning="each certificate is made due, and the site's own jobs must renew it",
        ),
        rehearsal(
            REPLACEMENT, "replaced", "{nodes} replaced", happened="{nodes} {were} replaced", place=42,
            meaning="the host gets an empty disk, the playbooks run, and any backup is restored",
            on_all_hosts=False,
        ),
        rehearsal(
            ALERTS, "alerted", "a breakdown on {nodes}", happened="a service broke down on {nodes}", place=43,
            meaning="the service breaks down on all its hosts, and then one host is lost; who is told?",
            on_all_hosts=False, takes_site_down=True,
        ),
        rehearsal(
            OVERLOAD, "overloaded", "the site is overloaded", happened="the site was overloaded", place=44,
            meaning="the load rises until the site fails, and the site must then recover by itself",
            takes_site_down=True,
        ),
    )  # fmt: skip
    survives_reboot: ClassVar[bool] = True
    may_be_refused: ClassVar[bool] = True
    catalogue: ClassVar[Sequence[Row]] = (
        Row("action: what an operator does", "name: defragment, nodes: [n1]"),
    )

    def __init__(self, context: Context):
        super().__init__(context, f"action {context.program['name']}")
        self._command: Optional[commands.Running] = None

    @classmethod
    def variants_for(cls, cluster: ClusterView, system: str) -> Sequence[Variant]:
        """Return one variant for each action of the system. A playbook is never drawn."""
        servers = list(cluster.endpoints(system))
        actions = cluster.actions.get(system, {})
        return [_variant(key, each, servers) for key, each in actions.items() if not is_of_controller(each)]

    @staticmethod
    def resolve(params: dict[str, Any], cluster: ClusterView, system: str = "") -> dict[str, Any]:
        """Add the action's system and traits; the given system goes before others. Raises ValueError."""
        systems = sorted(cluster.actions, key=system.__eq__)
        owners = {key: each for each in systems for key in cluster.actions[each]}
        if params["name"] not in owners:
            raise not_among("name", params["name"], owners, ", the actions in system.yml")
        declared = cluster.actions[owners[params["name"]]][params["name"]]
        if "unit" in params and declared.get("rehearsal") != ALERTS:
            raise Mistake(
                "unit", given=f"for {params['name']}", allowed=f"only for {rehearsing_action(ALERTS)}"
            )
        if "playbook" in declared:
            title = " ".join(PurePosixPath(file).name for file in declared["playbook"])
            return {**params, "of": owners[params["name"]], "playbook": title}
        if params.get("twice"):
            raise Mistake("twice", given=f"for the command {params['name']}", allowed="only for a playbook")
        if "rehearsal" in declared:
            return {**params, "of": owners[params["name"]], "rehearsal": declared["rehearsal"]}
        return {**params, "of": owners[params["name"]], **{key: True for key in TRAITS if declared[key]}}

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return whether the action stops its node."""
        return "stops_node" in params

    @staticmethod
    def disturbs(params: Mapping[str, Any]) -> bool:
        """Return whether the action stops its node."""
        return "stops_node" in params

    @staticmethod
    def damage_may_last(params: Mapping[str, Any]) -> bool:
        """Return whether the action changes members: a node may take any time to join again."""
        return "changes_members" in params

    @staticmethod
    def takes_turns(params: Mapping[str, Any]) -> bool:
        """Return whether the action is a rolling one."""
        return "rolling" in params

    @classmethod
    def needs_reset(cls, params: Mapping[str, Any]) -> bool:
        """Return whether the action changes members, or is a playbook, which may change anything."""
        return "changes_members" in params or is_of_controller(params)

    @staticmethod
    def acts_throughout(params: Mapping[str, Any]) -> bool:
        """Return whether the action is a command: nothing is healed at the end of a playbook."""
        return not is_of_controller(params)

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Return whether the action stops the unit."""
        return unit in program["units"]

    @staticmethod
    def node_becomes(params: Mapping[str, Any]) -> str:
        """Return the node's state for the report."""
        return "down" if "stops_node" in params else "pressured"

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the action for the report."""
        if "playbook" in params:
            return f"the playbook {params['playbook']} ran"
        if "rehearsal" in params:
            return rehearsals()[params["rehearsal"]].happened.format(nodes=nodes, were=were)
        return f"the action {params['name']} ran on {nodes}"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; raises ValueError."""
        cluster = targets.cluster
        system = Action.resolve(params, cluster, params.get("of", ""))["of"]
        declared, members = cluster.actions[system][params["name"]], cluster.members(system)
        if is_of_controller(declared):
            what = "a playbook" if "playbook" in declared else "a rehearsal"
            raise Mistake("name", given=f"{params['name']}, {what}", allowed="only in a scenario")
        for node in (node for node in targets.chosen if node not in members):
            raise not_among("nodes", node, members, f", the nodes of {system}")
        for node in targets.chosen:
            if node not in declared.get("nodes", members):
                raise not_among("nodes", node, declared["nodes"], ", the `in` of the action")
        return {
            node: {
                "name": params["name"],
                "units": cluster.layout(system).units_on(node) if declared["stops_node"] else [],
                **commands.planned(declared, system, node, cluster),
            }
            for node in targets.chosen
        }

    @staticmethod
    def cuts_off(program: dict[str, Any]) -> Iterable[tuple[str, str]]:
        """Return no host: an action changes no link."""
        return ()

    def apply(self) -> None:
        """Start the command."""
        self.mark()
        if self.program["undo"]:
            commands.owe_undo(self.undo(), self.program["undo"])
        self._command = commands.Running(self.program["command"], self.for_s)
        self.mark(self._command.pid)

    def evidence(self) -> dict[str, Any]:
        """Return how the command has ended."""
        result = self._command.result() if self._command else {}
        if result.get("status") in commands.NOT_STARTED:  # no fault excuses that
            return {"present": False, "effective": False, "reason": result["output"]}
        return {"present": self.marker.exists(), "effective": result.get("status") == 0, **result}

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """End the command, undo the action, and start the units that ran before; raises RuntimeError."""
        end_helper(undo["name"], signal.SIGALRM)  # makes `timeout` end the command and its children
        try:
            commands.run_undo(undo["name"])
        finally:
            ProcessFault.revert(undo)

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return the undo record of every action that has yet to be undone."""
        return commands.owed()


def _variant(key: str, declared: Mapping[str, Any], servers: list[str]) -> Variant:
    servers = declared.get("nodes", servers)
    count = len(servers) if declared["rolling"] else 1
    return Variant(
        f"do-{key.replace('_', '-')}", f"the action {key} on {{nodes}}", [{"name": key}],
        chance=RARELY if declared["stops_node"] else SOMETIMES, shortest_s=count * declared["takes"],
        hidden_by=[UNIT, NETWORK] if declared["undo"] else [UNIT], count=lambda _members: count,
        fewest_members=3 if declared["changes_members"] else 1, among=servers, is_action=True,
    )  # fmt: skip


FAULT = Action
