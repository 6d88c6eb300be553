# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The containers of one system: the same one on every node, or one for each service of a Compose file."""

from __future__ import annotations

import contextlib
import shlex
import string
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from hashlib import sha256
from pathlib import Path

from ...module_utils.mistake import Mistake
from ...module_utils.oci.installed import NODE, UNIT, Spec
from ...module_utils.oci.planned import PlannedContainer
from ...module_utils.oci.units import COMMAND
from ...module_utils.values import quoted
from ..inputs.validation import Source
from ..records.origins import Origin
from . import copies, origin
from .service import Container
from .spec import merge
from .start_order import Step, start_order
from .store import Image, Store

EVERY_NODE = "*"
RENEW, SETTLE = f"{COMMAND} renew", f"{COMMAND} settle"
STEPS = {"start": f"systemctl start --no-block {UNIT}", "wait": f"{COMMAND} wait"}


@dataclass(frozen=True)
class Share:
    """A shared volume: the user's `name`, its `target` in a container, and its `place` on the shared disk."""

    name: str
    target: str
    place: str


@dataclass(frozen=True)
class Member:
    """What one node runs; `key` is its place in the user's file."""

    key: str
    container: Container
    serves: bool = True
    is_job: bool = False
    hostname: str = ""
    aliases: tuple[str, ...] = ()
    address: str = ""
    needs: Mapping[str, bool] = field(default_factory=dict)
    service: str = ""
    """The name of the Compose service, which its replicas share; empty without a Compose file."""
    numbered: tuple[str, ...] = ()
    """The names that Compose gives the container, such as shop-api-1."""
    domain: str = ""
    links: tuple[tuple[str, str], ...] = ()
    """Names that only this container knows, each with a node."""
    extra_hosts: tuple[tuple[str, str], ...] = ()
    shares: tuple[Share, ...] = ()

    @property
    def planned(self) -> PlannedContainer:
        """What the planner needs to know."""
        return PlannedContainer(
            self.serves,
            self.is_job,
            self.aliases,
            list(self.container.in_memory),
            self.service,
            self.numbered,
            self.links,
            [share.target for share in self.shares],
        )


@dataclass(frozen=True)
class Containers:
    """The members by node; paths are relative to `folder`."""

    members: dict[str, Member]
    folder: Path
    source: Source
    warnings: list[str] = field(default_factory=list)
    build_command: str = ""
    words: frozenset[str] = frozenset()
    """The words of the Compose files, which include the variables that they use."""
    allowed: Sequence[Path] = ()
    """The paths from which nodes may get files."""
    ignored: Sequence[str] = ()
    """What the Compose file sets, but the testbed does not use."""
    only_built: Sequence[Member] = ()
    """The services with 0 replicas, whose images may be the base of others."""
    setup_senders: Sequence[str] = ()
    """The services whose `setup_complete` a reset waits for."""

    @property
    def nodes(self) -> Mapping[str, Member]:
        """The members that need a node of a certain name."""
        return {} if EVERY_NODE in self.members else self.members

    def on(self, node: str) -> Member:
        """Return what a node runs."""
        return self.members.get(node) or self.members[EVERY_NODE]

    @property
    def lone_services(self) -> list[str]:
        """The Compose services that nothing can take over from.

        They have one replica, and no peer of the same image whose name differs only in a number.
        """
        servers = [member for member in self.members.values() if member.service and not member.is_job]
        kinds = [(member.container.image, member.service.rstrip(string.digits)) for member in servers]
        return [member.service for member, kind in zip(servers, kinds, strict=True) if kinds.count(kind) == 1]

    def origins(self) -> list[Origin]:
        """Return where the Compose files define the service of each node."""
        origins = []
        for node, member in self.nodes.items():
            placed = self.source.placed(Mistake(f"{member.key}.restart"))
            place = f"{placed.file}:{placed.line}" if placed.line else str(placed.file)
            origins.append(Origin(host=node, verb="defined", name=member.service, place=place))
        return origins

    @property
    def start_steps(self) -> list[str]:
        """The commands that start all containers. Every node runs each; some have nothing to do."""
        return [self._only_on(nodes, STEPS[verb]) for verb, nodes in self._start_order()]

    @property
    def sharing_steps(self) -> list[str]:
        """The commands that give new containers empty shared volumes; none if they share nothing."""
        in_order = (node for verb, nodes in self._start_order() if verb == "start" for node in nodes)
        sharing = [node for node in in_order if self.members[node].shares]
        if not sharing:
            return []
        one_of_each_service = {self.members[node].key: node for node in sharing}.values()
        return [
            self._only_on(sharing[:1], f"{COMMAND} empty-shared"),
            *(self._only_on([node], f"{COMMAND} fill-shared") for node in one_of_each_service),
            self._only_on(sharing, f"{COMMAND} mount-shared"),
        ]

    def _start_order(self) -> Iterator[Step]:
        jobs = [name for name, each in self.members.items() if each.is_job]
        return start_order({name: each.needs for name, each in self.members.items()}, jobs)

    def _only_on(self, nodes: Sequence[str], command: str) -> str:
        if len(nodes) == len(self.members):
            return command
        return shlex.join(["sh", "-c", f'! grep -qxE "{"|".join(nodes)}" {NODE} || {command}'])

    @cached_property
    def checksum(self) -> str:
        """A checksum of the descriptions, the images and the copied files."""
        containers = [each.container for each in self.members.values()]
        parts = [repr(self.members).replace(str(self.folder), "")]
        for each in {(each.image, each.pull_policy): each for each in containers}.values():
            with contextlib.suppress(OSError):  # the deployment reports it
                parts.append(origin.find(each, self.folder).stamp)
        with contextlib.suppress(OSError):
            parts += map(
                copies.checksum, sorted({path for each in containers for path in copies.sources(each)})
            )
        return sha256(ascii(parts).encode()).hexdigest()

    def unbuilt(self) -> Iterator[Mistake]:
        """Yield a problem for each service with `build` whose image neither exists nor can be pulled."""
        for member in self._missing_builds():
            if not origin.may_be_pulled(member.container):
                yield _not_built(member, f"; {self._build_advice}")

    def absent(self) -> Iterator[Mistake]:
        """Yield a problem for each image without `build` that must be on this machine, but is not."""
        for member in {member.container.image: member for member in self.members.values()}.values():
            if not (getattr(member.container, "build", None) or origin.may_be_pulled(member.container)):
                try:
                    origin.find(member.container, self.folder)
                except (OSError, ValueError) as error:
                    yield _unusable(member, error)

    def pulled_instead(self) -> Iterator[str]:
        """Yield a warning for each service with `build` that gets its image from a registry."""
        for member in self._missing_builds():
            if origin.may_be_pulled(member.container):
                yield self.source.located(
                    _not_built(member, f", so it is pulled; to test your code, {self._build_advice}")
                )

    def _missing_builds(self) -> Iterator[Member]:
        built = {each.key: each for each in self.members.values() if getattr(each.container, "build", None)}
        for member in built.values():
            try:
                origin.find(member.container.model_copy(update={"pull_policy": "never"}), self.folder)
            except OSError:
                yield member

    @property
    def _build_advice(self) -> str:
        return f"add --build to `testbed new` or `testbed up`, or first run: {self.build_command}"

    def prepare(self, node: str, store: Store, unpack: bool) -> tuple[Image, Spec]:
        """Fetch a node's image, and merge it with its container; raises InputError."""
        member = self.on(node)
        container, is_awaited = member.container, any(each.needs.get(node) for each in self.members.values())
        try:
            image = store.fetch(origin.find(container, self.folder), container.platform)
            spec = merge(container, image, member.is_job)
            if unpack:
                store.unpack(image)
        except (OSError, ValueError) as error:
            advice = f"; to build it, {self._build_advice}" if getattr(container, "build", None) else ""
            raise self.source.refused(list(self.unbuilt()) or [_unusable(member, error, advice)]) from None
        if is_awaited and not (member.is_job or spec["health"]):
            raise self.source.refused(
                Mistake(f"{member.key}.healthcheck", "is required but missing; others wait for it")
            )
        places = {share.target: share.place for share in member.shares}
        for volume in spec["volumes"]:
            if volume["target"] in places:
                volume["shared"] = places[volume["target"]]
        if member.service in self.setup_senders:
            spec["sends_setup_complete"] = True
        own_part = {"node": node, "hostname": member.hostname or node, "serves": member.serves}
        return image, {**spec, **own_part, "is_awaited": is_awaited}


def _not_built(member: Member, advice: str) -> Mistake:
    return Mistake(f"{member.key}.build", f"the image {quoted(member.container.image)} is not built{advice}")


def _unusable(member: Member, error: Exception, advice: str = "") -> Mistake:
    given = f"{quoted(member.container.image)}, which cannot be used: {error}{advice}"
    return Mistake(f"{member.key}.image", given=given)
