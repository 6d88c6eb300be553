# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give each replica of a Compose file's services a node. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ...module_utils.mistake import Mistake, Mistakes
from .compose import Project, node_name
from .compose_service import GATEWAY
from .containers import Member


def nodes_by_service(project: Project, system: str) -> dict[str, list[str]]:
    """Return the nodes of each service; several replicas are numbered from 1."""
    return {
        name: [
            node_name(f"{name}-{n + 1}" if each.replicas > 1 else name, system) for n in range(each.replicas)
        ]
        for name, each in sorted(project.services.items())
    }


def members_of(
    project: Project, system: str, serving: Collection[str], jobs: Collection[str], images: Mapping[str, str]
) -> dict[str, Member]:
    """Return what each node runs; `images` replace those of the file. Raises Mistakes."""
    nodes, members = nodes_by_service(project, system), dict[str, Member]()
    taken = {
        alias for name, each in project.services.items() for alias in (name, *nodes[name], *each.aliases)
    }
    for name, service in sorted(project.services.items()):
        if name in jobs and service.post_start:
            raise Mistakes(
                [Mistake(f"services.{name}.post_start", given="for a job", allowed="for a server")]
            )
        replaced = {"image": images[service.image], "build": None} if service.image in images else {}
        if replaced and service.pull_policy == "build":
            replaced["pull_policy"] = "missing"
        needs = {node: how for other, how in service.depends_on.items() for node in nodes.get(other, ())}
        for number, node in enumerate(nodes[name], 1):
            numbered = (each.join([project.name, name, str(number)]) for each in "-_")  # Compose 2 and 1
            if twin := members.get(node):
                raise Mistakes(
                    [Mistake(f"services.{name}", f"its node would have the name of {twin.key}; rename one")]
                )
            members[node] = Member(
                key=f"services.{name}",
                container=service.model_copy(update=replaced, deep=True),
                serves=name in serving,
                is_job=name in jobs,
                hostname=service.hostname or (node if service.replicas > 1 else name),
                aliases=tuple(each for each in dict.fromkeys([name, *service.aliases]) if each != node),
                address="".join(service.addresses),
                needs={other: how.condition != "service_started" for other, how in needs.items()},
                service=name,
                numbered=()
                if service.container_name
                else tuple(each for each in numbered if each not in taken),
                domain=service.domainname,
                links=tuple(
                    (alias, to)
                    for other, alias in service.linked
                    if alias != other
                    for to in nodes.get(other, ())
                ),
                extra_hosts=tuple(pair for pair in service.extra_hosts if GATEWAY not in pair),
            )
    _check_aliases(members, {node for own in nodes.values() if own[1:] for node in own})
    return members


def _check_aliases(members: Mapping[str, Member], replicas: set[str]) -> None:
    for member in members.values():
        if taken := replicas.intersection(member.aliases):
            raise Mistakes(
                [Mistake(member.key, given=f"the name {min(taken)!r}", allowed="one that no replica has")]
            )
