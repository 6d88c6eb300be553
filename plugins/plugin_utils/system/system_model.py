# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys of `system.yml`, and the rules between them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Annotated, Any, Literal, cast

from pydantic import AfterValidator, Field, ModelWrapValidatorHandler, PrivateAttr, model_validator

from ...module_utils.fault import fault_kinds
from ...module_utils.faults._process_words import unit as full_unit_name
from ...module_utils.linux.engine_containers import engine_of
from ...module_utils.load.client_settings import with_options
from ...module_utils.load.client_variables import SECRET_PREFIX, is_secret_variable
from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.services import short_name
from ...module_utils.values import not_among, quoted
from ...module_utils.workload import Workload, all_workloads
from ..images.containers import Containers
from ..images.reading import Compose
from ..images.service import Container
from ..inputs.fields import RegularExpression, WorkloadName, among
from ..inputs.hand_written import HandWritten
from ..records.exit_rules import AllowedCrash, ExitRules
from .actions import Action, AnyAction
from .client_files import files_in, is_in
from .clients import AnyClient, Client, Operation, Program, parse_client
from .commands import Command
from .metrics_path import checked_path
from .promises import LoadAndPromises, load_key
from .reset_steps import KILL, AnyRecoveryStep, AnyResetStep
from .system_options import Option
from .tier_units import parse_tiers

Name = Annotated[str, Field(pattern=r"^[a-z][a-z0-9_]{0,40}$")]


class Series(HandWritten):
    """One chart of a system: a PromQL expression, its title and its unit."""

    title: str
    """The title of the chart."""
    unit: str = ""
    """The unit of the values, such as `ratio` or `bytes`."""
    query: str
    """A [PromQL expression](monitoring.md#recorded-series), which should return one value for each node."""


class Metrics(HandWritten):
    """Where each member of the system serves its metrics, and which series to record."""

    port: Annotated[int, Field(ge=1, le=65535)]
    """The port at which each node serves its metrics."""
    path: Annotated[str, Field(pattern=r"^/"), AfterValidator(checked_path)] = "/metrics"
    """The path as in a URL. It may have a query, such as `/v1/metrics?format=prometheus`, but no `%2F` before
    the `?`.
    """
    series: dict[Name, Series] = Field(default={})
    """The charts for the report, by name."""


class ClientOption(HandWritten):
    """One option of a system's client and its allowed values."""

    about: str
    """What the option does."""
    values: Annotated[list[bool | int | str], Field(min_length=1)]
    """All values that a scenario may give."""


class System(LoadAndPromises):
    """What the testbed needs to know to deploy and judge a system (`roles/<system>/system.yml`)."""

    title: str
    """The name of the system in reports."""
    container: Container | None = None
    """One image that every node runs."""
    compose: Compose | None = None
    """A Compose file, whose services are the nodes."""
    packages: list[str] = Field(default=[])
    """Debian packages for the nodes."""
    client: AnyClient = None
    """A [ready-made client](clients.md#keys).
    Default: the role's `files/client.py`
    """
    client_packages: list[str] = Field(default=[])
    """Debian packages for every host that sends load."""
    client_files: list[str] = Field(default=[])
    """Further [files](clients.md#files-and-libraries) in the role's `files/` that the client or the load
    needs.
    """
    client_variables: list[str] = Field(default=[])
    """Further [Ansible variables](clients.md#secrets) that the client needs."""
    send_to: Literal["all", "leader"] = "all"
    """Where the load goes if a scenario names no `clients`. `leader` needs `states: [leader]`."""
    units: list[str]
    """The systemd services, [containers](containers.md#names) and [programs](programs.md) of every node, or
    of each [tier](system.md#tiers). Process faults hit them by default, and their logs are collected.
    Required without `container` or `compose`
    """
    managed: list[Annotated[str, AfterValidator(full_unit_name)]] = Field(default=[])
    """The units of [tiers](system.md#tiers) that a [cluster manager](map.md#units-that-move) starts on some
    of their hosts. The testbed never starts them.
    """
    left_out: dict[
        Annotated[str, Field(pattern=r"^([^/]+/)?[^/]+$")], Annotated[str, Field(min_length=1)]
    ] = Field(default={})
    """The units of a twin that [get no row and no finding](twins.md#new-and-failed-units), as `TIER/UNIT` or
    `UNIT`, each with your reason.
    """
    clients_use: list[str] = Field(default=[])
    """The [tiers](system.md#tiers) that the client talks to.
    Default: all nodes with units
    """
    log_paths: list[str] = Field(default=[])
    """Log files and folders to collect besides the journals. For an image, they are inside the container."""
    log_errors: list[RegularExpression] = Field(default=[])
    """A run fails if a line in the journals of the units matches one of these."""
    never_exits: bool = False
    """With `true`, every exit that no fault caused is a crash."""
    allowed_crashes: list[AllowedCrash] = Field(default=[])
    """Crashes that are only counted, and do not fail a run."""
    data_paths: list[str] = Field(default=[])
    """The absolute paths of the data folders. [Crash points](faults/crash_point.md) are in them, and they are
    the default target of `disk_fill` and of disk pressure.
    """
    config_paths: list[str] = Field(default=[])
    """The absolute paths of the files and folders that the role creates. `testbed down` restores them on bare
    metal.
    """
    durable: bool = True
    """With `false`, the system keeps no data while most or all of its nodes are down, so a search does not
    try that.
    """
    failover: bool = True
    """With `false`, the system needs each of its nodes, so damage to one [excuses the
    others](rules.md#too-few-intact-nodes).
    """
    recovery_step_after: list[Annotated[str, among(fault_kinds)]] = Field(default=[])
    """The fault types, such as `partition`, after which the system may need its `recovery_step`. After [an
    outage](criteria.md#outages) it always may; after anything else, that is a failure.
    """
    self_contained: bool = False
    """Set it if the role reads only its own folder, roles beside it that it includes, and the inventory.
    `testbed up` then skips it if nothing has changed.
    Default: `false`; `true` with `compose` and no `tasks/`
    """
    reset: list[AnyResetStep] = Field(default=[])
    """The steps that delete all data and restart the system, for `testbed reset` and searches. A twin [needs
    none](twins.md#the-deployed-state).
    """
    chain_episodes: bool = False
    """Lets a search [skip the reset between episodes](search-reference.md#chains). Set it unless your load
    relies on an empty start. Not with `antithesis`.
    Default: `false`; `true` in a twin without `reset`
    """
    recovery_step: AnyRecoveryStep = None
    """What an operator would do about a node that [stays
    unhealthy](criteria.md#a-server-that-does-not-come-back). It has two minutes, and may run on several nodes
    at once.
    """
    actions: Annotated[dict[Name, AnyAction], Field(max_length=20)] = Field(default={})
    """What operators do, by name: commands or [playbooks](system.md#playbooks). Scenarios and searches use
    them [like faults](faults/action.md).
    """
    redeploy: bool = True
    """Whether the grid of a twin runs its playbooks again."""
    ports: dict[str, Annotated[int, Field(ge=1, le=65535)]] = Field(default={})
    """The TCP ports by purpose, the same on every node. A ready-made client and [contracts](contracts.md)
    need `client`.
    """
    workloads: list[WorkloadName]
    """The [workloads](workloads.md) that the client supports.
    Required with a client, unless there is a `load`
    """
    promises: dict[WorkloadName, str | None] = Field(default={})
    """The [promise](workloads.md#promises) of each workload, for `testbed try` and `testbed search SYSTEM`.
    With `null`, such a search leaves the workload out.
    Default: the strictest
    """
    sized_workloads: list[WorkloadName] = Field(default=[])
    """The workloads for which a program or a `client.py` stores [large values](clients.md#large-values)."""
    states: list[str] = Field(default=[])
    """The values that the client reports of each server, which can start or end a fault. `leader` allows
    `nodes: leader` and `to: leader`.
    """
    metrics: Metrics | None = None
    """The Prometheus metrics that each node serves."""
    options: dict[Name, Option] = Field(default={})
    """The role's variables that a scenario can set, by name."""
    client_options: dict[Name, ClientOption] = Field(default={})
    """The client's options that a scenario can set, by name. Without any, a `client.py` gets every option
    unchecked, with a warning. A ready-made client [needs none](clients.md#settings-in-a-scenario).
    """

    _warnings: list[str] = PrivateAttr(default=[])
    _shell_warnings: list[str] = PrivateAttr(default=[])
    _operator_commands: dict[str, Command] = PrivateAttr(default={})
    _files: Path = PrivateAttr(default=Path("files"))
    _containers: Containers | None = PrivateAttr(default=None)
    _tiers: dict[str, list[str]] | None = PrivateAttr(default=None)

    @property
    def tiers(self) -> dict[str, list[str]] | None:
        """The units of each tier; None if every node has all `units`."""
        return self._tiers

    def with_tiers(self, tiers: dict[str, list[str]], managed: list[str]) -> System:
        """Return a copy with other units, in which no key names a unit that is gone."""
        units = list(dict.fromkeys(unit for own in tiers.values() for unit in own))
        gone = {short_name(unit) for unit in self.units if unit not in units}
        for tier, own in (self.tiers or {}).items():
            gone.update(f"{tier}/{short_name(unit)}" for unit in own if unit not in tiers.get(tier, ()))

        def stays(name: str) -> bool:
            return name in tiers or name.removesuffix(".service") not in gone

        update: dict[str, Any] = {"units": units, "managed": [unit for unit in managed if unit in units]}
        if gone:
            update["may_stay_down"] = {name: why for name, why in self.may_stay_down.items() if stays(name)}
            update["outage"] = self.outage.model_copy(update={"exempt": [*filter(stays, self.outage.exempt)]})
        copy = self.model_copy(update=update)
        copy._tiers = tiers
        return copy

    @property
    def containers(self) -> Containers | None:
        """What the nodes run, if the system is made from images."""
        return self._containers

    @property
    def warnings(self) -> list[str]:
        """One line for each part of the system's files that has no effect."""
        return self._warnings

    @property
    def shell_warnings(self) -> list[str]:
        """Those of the `warnings` that are about shell syntax; they matter to every run of the cluster."""
        return self._shell_warnings

    @property
    def measures_losses(self) -> bool:
        """Whether its load, a check or a workload finds lost writes together with their times."""
        return super().measures_losses or "set" in self.workloads

    @property
    def command_actions(self) -> dict[str, Action]:
        """The actions that run on a node, unlike playbooks."""
        return {name: action for name, action in self.actions.items() if isinstance(action, Action)}

    @property
    def operator_commands(self) -> dict[str, Command]:
        """The user's reset steps, actions and `recovery_step`, by their keys."""
        return self._operator_commands

    @model_validator(mode="after")
    def _note_operator_commands(self) -> System:
        """Note the keys now: a system that is made from images gets further reset steps later."""
        self._operator_commands = {f"reset[{place}]": step for place, step in enumerate(self.reset)}
        self._operator_commands |= {
            f"actions.{name}": action for name, action in self.command_actions.items()
        }
        if self.recovery_step:
            self._operator_commands["recovery_step"] = self.recovery_step
        return self

    @model_validator(mode="before")
    @classmethod
    def _load_replaces_workloads(cls, given: Any) -> Any:
        has_load = isinstance(given, dict) and any(map(given.get, ("load", "loads", "antithesis")))
        return {"workloads": [], **given} if has_load else given

    @model_validator(mode="after")
    def _can_be_tested(self) -> System:
        if self.compose and not self.compose.clients_use and (self.workloads or self.client):
            raise Mistake(
                "compose.clients_use", "is required but missing; the client talks to these services"
            )
        if self.antithesis is not None and not (self.container or self.compose):
            raise Mistake("antithesis", given="for a role", allowed="with compose or container")
        if self.antithesis is not None and self.chain_episodes:
            raise Mistake(
                "chain_episodes", given="with antithesis, which needs a fresh start", allowed="false"
            )
        return self

    @model_validator(mode="after")
    def _bound_to_options(self) -> System:
        for name, option in self.options.items():
            if option.at_least and option.at_least.option not in self.options:
                raise not_among(f"options.{name}.at_least.option", option.at_least.option, self.options)
        return self

    @model_validator(mode="after")
    def _known_promises(self) -> System:
        for name, promise in self.promises.items():
            if name not in self.workloads:
                raise not_among("promises", name, self.workloads, ", the system's workloads")
            try:
                all_workloads()[name].promising(promise)
            except LookupError as error:
                raise Mistakes(mistakes_in(error, f"promises.{name}")) from None
        return self

    @model_validator(mode="after")
    def _known_sized_workloads(self) -> System:
        for name in self.sized_workloads:
            if self.client and self.client.described:
                raise Mistake(
                    "sized_workloads",
                    given=f"with a client of the type {self.client.type}",
                    allowed="with a program or a client.py. Write $filler in the operations instead",
                )
            if name not in self.workloads:
                raise not_among("sized_workloads", name, self.workloads, ", the system's workloads")
        return self

    @model_validator(mode="after")
    def _usable_client(self) -> System:
        if self.client and (problems := list(self._client_problems(self.client.described))):
            raise Mistakes(problems)
        return self

    @model_validator(mode="after")
    def _something_to_kill(self) -> System:
        if any(step.command == KILL for step in self.reset) and not self.units:
            raise Mistake("reset", given=f"{KILL}, but no units", allowed=f"{KILL} with at least one unit")
        if any(step.command == KILL for step in self.reset) and any(map(engine_of, self.units)):
            raise Mistake(
                "reset", given=f"{KILL}, for a container", allowed="a command such as `docker kill`"
            )
        return self

    @model_validator(mode="after")
    def _possible_actions(self) -> System:
        operations = self.client.described if self.client else {}
        for name, action in self.command_actions.items():
            if action.operation and operations and action.operation not in operations:
                raise not_among(f"actions.{name}.operation", action.operation, operations)
            if action.in_container and not (self.container or self.compose):
                raise Mistake(f"actions.{name}.in_container", given="for a role", allowed="for an image")
        return self

    @model_validator(mode="after")
    def _has_a_leader(self) -> System:
        if self.send_to == "leader" and "leader" not in self.states:
            raise Mistake(
                "send_to", given="leader, which is not in states", allowed="with `states: [leader]`"
            )
        return self

    @model_validator(mode="wrap")
    @classmethod
    def _split_tiers(cls, given: Any, handler: ModelWrapValidatorHandler[System]) -> System:
        tiers = None
        if isinstance(given, dict) and isinstance(given.get("units"), dict):
            tiers = parse_tiers(given["units"])
            given = {**given, "units": list(dict.fromkeys(unit for own in tiers.values() for unit in own))}
        system = handler(given)
        if tiers is not None:
            system._tiers = tiers
        if system.clients_use and system.tiers is None:
            raise Mistake("clients_use", given="without tiers", allowed="with tiers, or in `compose`")
        if system.managed and system.tiers is None:
            raise Mistake("managed", given="without tiers", allowed="with tiers under units")
        for name in system.managed:
            if name not in system.units:
                raise not_among("managed", short_name(name), map(short_name, system.units), ", the units")
        for name in system.clients_use:
            if name not in (system.tiers or ()):
                raise not_among("clients_use", name, system.tiers or (), ", the keys of units")
        return system

    @property
    def exit_rules(self) -> dict[str, Any]:
        """The keys about exits that differ from their defaults, for the plan."""
        return self.model_dump(include=set(ExitRules.model_fields), exclude_defaults=True)

    @property
    def variables(self) -> set[str]:
        """The names of the Ansible variables that the client may use."""
        return {*self.client_variables, *(self.client.variables if self.client else ())}

    @property
    def shipped(self) -> list[Path]:
        """The files that every host gets with the client."""
        in_commands = [name for _key, name in self._files_in_commands()]
        return files_in(self._files, [*self._named_files().values(), *in_commands])

    def _named_files(self) -> dict[str, str]:
        own = self._files_of(self.client) if self.client else {}
        listed = {f"client_files[{place}]": name for place, name in enumerate(self.client_files)}
        return listed | {f"client.{key}": name for key, name in own.items()} | self._files_of_stores()

    def _files_of_stores(self) -> dict[str, str]:
        """Return the certificates in the loads' URLs, apart from those that the sending host has itself."""
        files = {}
        for name, load in self.named_loads.items():
            for setting, path in load.tls_files.items():
                if not path.startswith("/"):
                    files[f"{load_key(name)}.url ({setting})"] = path
        return files

    def _files_in_commands(self) -> list[tuple[str, str]]:
        """Return the key of each command of the observers with each file that the command names."""
        return [
            (key, word)
            for key, command in self.observer_commands.items()
            for word in dict.fromkeys(re.findall(r"[\w./-]+", " ".join(command)))
            if is_in(self._files, word)
        ]

    def _files_of(self, client: Client) -> dict[str, str]:
        words = enumerate(client.command if isinstance(client, Program) else ())
        return client.files | {
            f"command[{place}]": word
            for place, word in words
            if is_in(self._files, word) or (place == 0 and word.startswith("./"))
        }

    def _undeclared(self, client: Client) -> Iterator[Mistake]:
        """Yield the files and variables of a changed client that the hosts do not get."""
        for key, name in self._files_of(client).items():
            if not any(path.is_relative_to(self._files / name) for path in self.shipped):
                yield Mistake(key, given=quoted(name), allowed="one of the client_files of system.yml")
        for name in sorted(client.variables - self.variables):
            if not is_secret_variable(name):
                allowed = f"one of the client_variables of system.yml, or {SECRET_PREFIX}NAME"
                yield Mistake("variable", given=quoted(name), allowed=allowed)

    @property
    def load_packages(self) -> list[str]:
        """The packages of a host that generates load."""
        for_commands = ["curl"] * bool(self.observer_commands)
        return [
            *self.client_packages,
            *for_commands,
            *(self.client.packages if self.client else ()),
        ]

    @property
    def node_packages(self) -> list[str]:
        """The packages of a node that generates no load; a ready-made client also checks its health."""
        return [*self.packages, *(self.load_packages if self.client else ())]

    def client_with(self, options: Mapping[str, Any]) -> Client:
        """Return the ready-made client as a scenario's options change it; raises ValueError."""
        own = cast("Client", self.client)
        client = parse_client(with_options(own.settings, options, own.settable))
        problems = [problem.moved("client", "") for problem in self._client_problems(client.described)]
        if problems := [*problems, *self._undeclared(client)]:
            raise Mistakes(problems)
        return client

    def sized_with(self, options: Mapping[str, Any]) -> list[str]:
        """Return the workloads whose writes all store a filler, given valid client options."""
        if not (self.client and self.client.described):
            return self.sized_workloads
        client = self.client_with(options) if options else self.client
        filling = {f for f, operation in client.described.items() if operation.stores_filler}
        return [name for name in self.workloads if filling and _writes(all_workloads()[name]) <= filling]

    def _client_problems(self, operations: Mapping[str, Operation]) -> Iterator[Mistake]:
        if "client" not in self.ports:
            yield Mistake("ports.client", "is required but missing; the client connects to it")
        for state in sorted(set(self.states) - set(operations)) if operations else ():
            yield not_among("states", state, operations, ", the client's operations")
        workloads = [all_workloads()[name] for name in self.workloads]
        with_value = {"version", *self.states}.union(*(each.returns_value for each in workloads))
        for f, operation in operations.items():
            if f in with_value and (key := operation.missing_for_a_value):
                yield Mistake(f"client.operations.{f}.{key}", "is required but missing; it returns a value")
            for each in (each for each in workloads if f in each.mix):
                for error in sorted(operation.errors - each.refusals):
                    yield not_among(f"client.operations.{f}", error, each.refusals)


def _writes(workload: type[Workload]) -> set[str]:
    """Return the operations of a workload that store something."""
    return set(workload.mix) - workload.read_only - ({workload.final_read} if workload.drains else set())
