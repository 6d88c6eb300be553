# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys of `system.yml` that give a load, and what must be true (docs/guides/applications.md)."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Collection, Iterator
from typing import Annotated, Any, ClassVar

from pydantic import AfterValidator, BeforeValidator, Field, PrivateAttr, model_validator

from ...module_utils.checks.sighting import EVENTUALLY, RULES, SOMETIMES
from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.values import flag, quoted, text
from ..inputs.fields import Duration, RegularExpression, one_of
from ..inputs.forms import also_takes, durations
from ..inputs.hand_written import HandWritten, as_declared
from ..inputs.printable import printable
from ..inputs.validation import Source
from ..records.plan_criteria import LONGEST_OUTAGE
from .accepted_failure import AcceptedFailure, Text
from .commands import Command, ScriptLine, long_form
from .connection_strings import is_refused_as_command
from .outage import OutageTerms
from .own_load import AnyLoad, OwnLoad, OwnPassword, Time
from .passwords import Secret, parse_secret
from .rehearse import Rehearse, Rehearsing

MOST_CHECKS = 20
MAX_LOADS = 8
ACKNOWLEDGED = "acknowledged"
EXACTLY_ONCE = "everything acknowledged is there exactly once"
"""The name of a check under `acknowledged` that was given none."""
MAX_PROMISED_OUTAGE_S = 120.0
GUESSED_OUTAGE_S = 5.0
MAX_TIME_TO_SERVE_S = 240.0
MAX_DIFFERENCES = 100
MAX_PROMISED_LOSS_S = 600.0
FIRST_UP = "in a twin, the first `testbed up` fills in the units"
URL = re.compile(
    r"http://(?P<host>(?P<service>[\w.-]+)(:(?P<port>[0-9]{1,5}))?)(?P<path>[/?][!-~]*)?", re.ASCII
)
ONLY_UNDER = {
    "log": {SOMETIMES},
    "within": {EVENTUALLY, ACKNOWLEDGED},
    "violated_status": {*RULES} - {SOMETIMES},
}
ONLY_WITH = {
    "database": ("sql",), "user": ("sql",), "violated_status": ("command", "shell", "http"),
    "port": ("sql",), "password": ("command", "shell", "sql"),
    "in_": ("command", "shell", "sql", "log"),
    **dict.fromkeys(("every", "timeout"), ("command", "shell", "sql", "http")),
}  # fmt: skip


def _url(given: str) -> str:
    if not (match := URL.fullmatch(given.strip())) or not 0 < int(match["port"] or 80) < 2**16:
        raise Mistake(given=quoted(given), allowed="a URL such as http://SERVICE:8080/path")
    return match[0]


@also_takes("boolean")
def _services(given: Any) -> Any:
    with contextlib.suppress(ValueError):
        return [] if flag(given) else None
    return as_declared(given, list[str])


@also_takes("boolean")
def _restarted(given: Any) -> Any:
    """Return what `restarts` names. That is empty for `true`, which is everything, and None for nothing."""
    return None if given == [] else _services(given)


TimeToServe = Annotated[Duration, Field(ge=1, le=MAX_TIME_TO_SERVE_S), durations(1, MAX_TIME_TO_SERVE_S)]
LoadName = Annotated[str, BeforeValidator(text(r"\w[\w -]{0,29}", "a name of at most 30 letters and digits"))]
CheckName = Annotated[
    str,
    BeforeValidator(text(r"\S[^\x00-\x1f]{0,99}", "a name of at most 100 characters")),
    AfterValidator(lambda name: printable(name)),
]


class Check(Command):
    """A command, a query, a request or a log pattern that lists what it finds."""

    text_has_shell: ClassVar[bool] = True
    alternatives: ClassVar[tuple[str, ...]] = ("sql", "http", "log")

    command: ScriptLine | None = None
    """A command. It finds something if it prints anything. A status other than 0, or anything on standard
    error, is an error.
    """
    sql: Annotated[str, Field(pattern=r"^[^\x00]*\w[^\x00]*$")] | None = None
    """Queries for the service's own `psql`, `mariadb` or `mysql`. They find something if any returns a row.
    It needs `in`.
    """
    http: Annotated[str, AfterValidator(_url)] | None = None
    """A URL such as `http://api:8000/unpaid`, which each node of that service requests from itself. It finds
    something unless the body is empty, `[]`, `{}` or `null`. A status other than 2xx is an error.
    """
    log: RegularExpression | None = None
    """Only under `sometimes`: it finds something if a line of a service's output matches."""
    database: str = ""
    """Only with `sql`: the database.
    Default: from the service's variables
    """
    user: str = ""
    """Only with `sql`: the user.
    Default: from the service's variables
    """
    password: OwnPassword = Field(default="", repr=False)
    """[A password](loads.md#passwords), best as `"{{ NAME }}"`, with which `sql` logs in. A command gets it
    in `$TESTBED_PASSWORD`.
    """
    port: Annotated[int, Field(ge=1, lt=2**16)] | None = None
    """Only with `sql`: the port.
    Default: from the service's variables; MariaDB and MySQL use their socket
    """
    violated_status: int = 0
    """Only under `always` and `eventually`: the status that means a violation, whatever the output. From 1 to
    123 for a command, and from 300 to 599 for `http`.
    Default: none
    """
    every: Time = 1.0
    """The pause between two runs of the check. Not with `log`."""
    timeout: Time = 5.0
    """The time limit for each run of the check. Not with `log`."""
    within: Time = 30.0
    """Only under `eventually` and `acknowledged`: how long the check may take to hold."""

    @model_validator(mode="after")
    def _sound(self) -> Check:
        kind = one_of(self, ("command", "shell", *self.alternatives))
        for key, kinds in ONLY_WITH.items():
            if key in self.model_fields_set and kind not in kinds:
                raise Mistake(key.rstrip("_"), given=f"with {kind}", allowed=f"with {' or '.join(kinds)}")
        if isinstance(self.command, str) and is_refused_as_command(self.command):
            allowed = "a command, {http: URL} without a login, or {sql: QUERY, in: HOST}"
            raise Mistake(given="the address of a server", allowed=allowed)
        if self.sql and not self.in_:
            raise Mistake("in", "is required but missing; it names the database's service or node")
        least, most = (300, 599) if self.http else (1, 123)
        if "violated_status" in self.model_fields_set and not least <= self.violated_status <= most:
            raise Mistake(
                "violated_status", given=str(self.violated_status), allowed=f"from {least} to {most}"
            )
        return self

    @property
    def secret(self) -> Secret:
        """The check's password."""
        return parse_secret(self.password)

    @property
    def passwords(self) -> dict[str, Secret]:
        """The check's password by its key, as a load has its passwords."""
        return {"password": self.secret} if self.password else {}

    def misfits(self, rule: str) -> Iterator[Mistake]:
        """Yield a problem for each key that has no meaning under a rule."""
        for key in sorted(self.model_fields_set & ONLY_UNDER.keys()):
            if rule not in ONLY_UNDER[key]:
                yield Mistake(
                    key, given=f"under {rule}", allowed=f"under {' or '.join(sorted(ONLY_UNDER[key]))}"
                )


def _why_no_ids(loads: Collection[OwnLoad]) -> str:
    """Describe loads that can acknowledge no id; empty if one can."""
    if not loads:
        return "without a load"
    if any(load.with_id or not (load.url or load.endless) for load in loads):
        return ""
    return "with a URL as the load" if any(load.url for load in loads) else "with an endless load"


def load_key(name: str) -> str:
    """Return the key of a load in `system.yml`."""
    return f"loads.{name}" if name else "load"


def is_playbook(path: str) -> bool:
    """Return whether a path under `verify` is a playbook; pytest gets all others."""
    return path.endswith((".yml", ".yaml"))


Argument = Annotated[
    str, BeforeValidator(text(r"[^\x00-\x1f]{1,300}", "one line of text, of at most 300 characters"))
]


class Verify(HandWritten):
    """The user's testinfra tests and playbooks, which run before the faults and after the recovery."""

    paths: Annotated[list[Argument], Field(min_length=1, max_length=MOST_CHECKS)]
    """Your tests, relative to where you run Ansible. A path that ends in `.yml` or `.yaml` is a playbook, and
    pytest gets any other.
    """
    arguments: list[Argument] = Field(default=[])
    """Arguments for pytest, such as `[--sudo, -m, not slow]`. `plan.json` stores them."""
    python: Argument | None = None
    """A Python with your own pytest (7 or newer), testinfra and libraries, such as `.venv/bin/python`.
    Default: the testbed's, with testinfra as the only plugin
    """
    allow_failing: bool = False
    """Lets a run go on without the tests that fail before the faults."""
    within: Time = 30.0
    """How long failing tests are repeated; twice as long on a busy controller."""
    timeout: Time = 120.0
    """The time limit for one path in one attempt."""

    @model_validator(mode="after")
    def _has_tests_for_pytest(self) -> Verify:
        for key in ("arguments", "python"):
            if getattr(self, key) and all(map(is_playbook, self.paths)):
                raise Mistake(key, given="with only playbooks", allowed="with tests for pytest")
        return self


@also_takes("string", "array")
def _verify_in_long_form(given: Any) -> Any:
    return {"paths": given} if isinstance(given, (str, list)) else given


KEYS_OF_A_CHECK = {"in", "command", "shell", *Check.alternatives}
Checks = Annotated[
    dict[CheckName, Annotated[Check, BeforeValidator(long_form)]], Field(max_length=MOST_CHECKS)
]


def _with_name(given: Any) -> Any:
    """Return checks by name, also for a single check without a name."""
    if isinstance(given, (str, list)) or (isinstance(given, dict) and given.keys() & KEYS_OF_A_CHECK):
        return {EXACTLY_ONCE: given}
    return given


class LoadAndPromises(HandWritten):
    """The load of a system, what must be true under it, and the failures that the user accepts.

    `antithesis` names the services whose test commands are the load; `true` only judges assertions.
    """

    load: AnyLoad | None = None
    """[A URL or a command](loads.md) that uses the system. A scenario without a `workload` sends it."""
    loads: Annotated[dict[LoadName, AnyLoad], Field(max_length=MAX_LOADS)] = Field(default={})
    """[Further URLs](loads.md#several-loads) by name, which are used side by side, with `load` or without."""
    always: Checks = Field(default={})
    """Checks, by name, that must find nothing during the load and at the very end."""
    eventually: Checks = Field(default={})
    """Checks, by name, that must find nothing once the system has recovered."""
    sometimes: Checks = Field(default={})
    """Checks, by name, that must find something at least once in a search, which is otherwise `unknown`."""
    acknowledged: Annotated[Checks, BeforeValidator(_with_name)] = Field(default={})
    """A [check](system.md#checks) that lists the stored ids. The load must send `$TESTBED_ID`: a command
    that exits, or a URL `with_id`. If it succeeded, its id must be listed exactly once.
    """
    verify: Annotated[Verify, BeforeValidator(_verify_in_long_form)] | None = None
    """Your testinfra tests and playbooks, which run before the faults and after the recovery."""
    antithesis: Annotated[list[str] | None, BeforeValidator(_services)] = None
    """Only for images: the services whose Antithesis test commands are the load. `true` keeps your own load,
    and only judges the assertions.
    """
    no_faults_on: list[str] = Field(default=[])
    """The services, tiers, groups or nodes that a search keeps faults off."""
    accepted_failures: Annotated[list[AcceptedFailure], Field(max_length=MOST_CHECKS)] = Field(default=[])
    """Known failures that do not fail a search."""
    accepted_differences: Annotated[dict[str, Text], Field(max_length=MAX_DIFFERENCES)] = Field(default={})
    """What [need not come back](map.md#full-recovery) after a fault, each with your reason: the ports, links
    and programs of a unit, such as `db/patroni`, or one port or program, such as `db/patroni:8008`.
    """
    accepted_changes: Annotated[dict[str, Text], Field(max_length=MAX_DIFFERENCES)] = Field(default={})
    """The differences that a change [is meant to make](diff.md#accept-a-difference), each with your reason.
    An entry counts only in the change that adds it.
    """
    accepted_reach: Text | None = None
    """Your reason why a grid may pass with a load that [stays in one tier](map.md#what-the-load-reaches)."""
    longest_outage: (
        Annotated[Duration, Field(le=MAX_PROMISED_OUTAGE_S), durations(0, MAX_PROMISED_OUTAGE_S)] | None
    ) = None
    """[The longest outage](outages.md#the-promise) that one fault on one host may cause.
    Default: in a site or an application, another host must take over within 2 min
    """
    longest_loss: (
        Annotated[Duration, Field(le=MAX_PROMISED_LOSS_S), durations(0, MAX_PROMISED_LOSS_S)] | None
    ) = None
    """How many seconds of acknowledged writes a fault [may lose](loads.md#lost-writes). It applies to a
    database or a broker as the load, to `acknowledged`, and to the workload `set`.
    Default: no write may be lost
    """
    single_points: Annotated[dict[str, TimeToServe], Field(max_length=MAX_DIFFERENCES)] = Field(default={})
    """The tiers, services or hosts that [nothing can take over from](outages.md#single-points-of-failure),
    each with the time within which it must serve again by itself, such as `{db: 60s}`.
    """
    rehearse: Rehearsing = Rehearse()
    """How a twin's grid [rehearses](rehearsals.md) jobs, renewals, replaced hosts, alerts and overload.
    `false` turns that off. Default: `true`
    """
    outage: OutageTerms = OutageTerms()
    """What counts as an outage, and where `longest_outage` applies."""
    restarts: Annotated[list[str] | None, BeforeValidator(_restarted)] = None
    """For servers that are all alike: `true` if they must come back by themselves after a crash, or a list of
    their nodes. The units of a site or a Compose application always must.
    """
    may_stay_down: Annotated[dict[str, Text], Field(max_length=MAX_DIFFERENCES)] = Field(default={})
    """The units, tiers or services that [need not restart](outages.md#units-that-stay-down) after a crash,
    each with your reason, such as `{db/postgresql: an operator checks it first}`.
    """

    _source: Source = PrivateAttr(default_factory=lambda: Source("system.yml"))
    _is_untested: bool = PrivateAttr(default=False)
    _is_limit_marked: bool = PrivateAttr(default=False)
    _has_open_units: bool = PrivateAttr(default=False)

    def require_load(self) -> None:
        """Raise InputError if the system has neither a load nor a client, as that of a twin may."""
        if self._is_untested:
            advice = (
                "add a URL or a command that uses the system, such as `load: http://ADDRESS/`, "
                "or a `client` with `workloads`"
            )
            if self._has_open_units:
                advice = f"{FIRST_UP} and proposes a load. Or {advice}"
            raise self.source.refused(Mistake("load", "is required but missing", advice=advice))

    def with_advice_on_units(self, mistake: Mistake) -> Mistake:
        """Return a mistake of a scenario; one in a fault's `unit` says so if `units` is not filled in yet."""
        is_about_unit = mistake.key.rpartition(".")[2] == "unit"
        return mistake.with_advice(FIRST_UP) if self._has_open_units and is_about_unit else mistake

    @property
    def source(self) -> Source:
        """The file, for errors."""
        return self._source

    @property
    def checks(self) -> list[tuple[str, str, Check]]:
        """Each check with its rule and its name."""
        rules = (*RULES, ACKNOWLEDGED)
        return [(rule, name, check) for rule in rules for name, check in getattr(self, rule).items()]

    @property
    def named_loads(self) -> dict[str, OwnLoad]:
        """All loads by name; that of `load` is empty. Those that only check data come last."""
        loads = {"": self.load, **self.loads} if self.load else self.loads
        return dict(sorted(loads.items(), key=lambda named: named[1].only_data))

    @property
    def users_loads(self) -> list[OwnLoad]:
        """The loads that stand for the system's users, so that their failures are outages."""
        return [load for load in self.named_loads.values() if not load.only_data]

    @property
    def with_passwords(self) -> dict[str, OwnLoad | Check]:
        """The loads and the checks that have a password, by their keys."""
        every: dict[str, OwnLoad | Check] = {load_key(name): load for name, load in self.named_loads.items()}
        every |= {f"{rule}.{name}": check for rule, name, check in self.checks}
        return {key: user for key, user in every.items() if user.passwords}

    @property
    def test_commands(self) -> dict[str, Command]:
        """The load and the checks that run a command, by their keys."""
        every: dict[str, Command | None] = {f"{rule}.{name}": check for rule, name, check in self.checks}
        every["load"] = self.load
        return {key: command for key, command in every.items() if command and command.line}

    @property
    def observer_commands(self) -> dict[str, list[str]]:
        """The commands that name no service or node, by their keys."""
        return {key: command.arguments for key, command in self.test_commands.items() if not command.in_}

    @property
    def has_load(self) -> bool:
        """Whether the system can be tested without a client."""
        return bool(self.users_loads or self.antithesis)

    @property
    def shows_outages(self) -> bool:
        """Whether its own load has single requests, whose failures show an outage."""
        loads = self.users_loads
        return bool(loads) and not any(load.endless for load in loads)

    @property
    def guessed_limit(self) -> str:
        """Where `longest_outage` still is as `testbed new` has written it; empty if it is the user's."""
        is_guessed = self._is_limit_marked and self.longest_outage == GUESSED_OUTAGE_S
        return (
            f"{os.path.relpath(self.source.name)}:{self.source.lines[LONGEST_OUTAGE]}" if is_guessed else ""
        )

    @property
    def measures_losses(self) -> bool:
        """Whether anything finds lost writes together with the times at which they were acknowledged."""
        return bool(self.acknowledged) or any(load.store_kinds for load in self.named_loads.values())

    @model_validator(mode="after")
    def _sound_tests(self) -> LoadAndPromises:
        problems, rules = [], dict[str, str]()
        for rule, name, check in self.checks:
            problems += [misfit.under(f"{rule}.{name}") for misfit in check.misfits(rule)]
            if rules.setdefault(name, rule) != rule:
                problems.append(
                    Mistake(f"{rule}.{name}", given=f"also under {rules[name]}", allowed="each name once")
                )
        problems += self.load_problems()
        if self.named_loads and self.antithesis:
            problems.append(
                Mistake("antithesis", given="services together with load", allowed="true, or no load")
            )
        if self.acknowledged and (given := _why_no_ids(self.named_loads.values())):
            problems.append(
                Mistake(
                    "acknowledged",
                    given=given,
                    allowed="with a load that sends $TESTBED_ID: a command that exits, or a URL with_id",
                )
            )
        if problems:
            raise Mistakes(problems)
        return self

    def load_problems(self) -> Iterator[Mistake]:
        """Yield what is wrong between the loads and the other keys."""
        if self.load and not self.load.url and len(self.users_loads) > 1:
            yield Mistake(
                "loads", given="together with a command as the load", allowed="with only_data: true"
            )
        for name, load in self.loads.items():
            if not load.url:
                yield Mistake(f"loads.{name}", given="a command", allowed="a URL; a command goes under load")
        if self.longest_loss is not None and not self.measures_losses:
            allowed = "with the URL of a database or a broker as a load, `acknowledged`, or the workload set"
            yield Mistake("longest_loss", given="without anything that measures a loss", allowed=allowed)
