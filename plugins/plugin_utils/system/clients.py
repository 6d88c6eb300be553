# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ready-made clients, whose operations are data in `system.yml` (docs/reference/clients.md)."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Literal

from pydantic import BeforeValidator, Field, JsonValue, PlainValidator, model_validator

from ...module_utils.load.client_variables import is_variable, with_values
from ...module_utils.mistake import Mistake
from ...module_utils.stores.connection import FOR_MYSQL_8
from ...module_utils.values import not_among
from ..inputs.fields import AS_IT_IS, RegularExpression, one_of
from ..inputs.forms import allows, also_takes
from ..inputs.hand_written import HandWritten
from ..inputs.validation import parse_part, word
from .client_access import JsonPath, Login, Method, OptionalTls, Password, Setting, Status, Target

PLACEHOLDERS = ("$key", "$flat_key", "$value", "$filler", "$1", "$2", "$3", "$$")
# In a saved plan, the keys of a mapping are text.
StatusKey = Annotated[Status, BeforeValidator(lambda given: int(given) if str(given).isdecimal() else given)]
Statements = Annotated[list[str], BeforeValidator(lambda given: [given] if isinstance(given, str) else given)]


def _headers(given: Any) -> Any:
    """Return headers unchanged; raises ValueError without repeating a value, as it may be a secret."""
    if not isinstance(given, dict):
        raise Mistake(given="no mapping", allowed="a mapping of names to text")
    for name, text in given.items():
        if not (isinstance(text, str) or is_variable(text)) or re.search(r"[\r\n]", f"{name}{text}"):
            raise Mistake(word(name), given="another type or a line break", allowed="one line of text")
    return given


class Operation(HandWritten):
    """What operations of all clients have in common."""

    default: JsonValue = None
    """The result if the server returns nothing."""
    pattern: RegularExpression | None = Field(None, exclude_if=lambda given: given is None)
    """Replaces the result with its first group. Without a group, the result is whether it matches."""

    @property
    def errors(self) -> set[str]:
        """The errors with which a healthy server refuses it."""
        return {*getattr(self, "refusals", {}).values(), getattr(self, "no_rows", None) or ""} - {""}

    @property
    def missing_for_a_value(self) -> str:
        """The key without which the operation cannot return a value; empty if it can."""
        return ""

    @property
    def stores_filler(self) -> bool:
        """Whether it sends the filler of `workload.value_size`."""
        return "$filler" in self._used_placeholders()

    def _used_placeholders(self) -> list[str]:
        return re.findall(r"\$(?:\$|\w+)", self.model_dump_json())

    @model_validator(mode="after")
    def _placeholders(self) -> Operation:
        for name in self._used_placeholders():
            if name not in PLACEHOLDERS:
                raise not_among("", name, PLACEHOLDERS)
        return self


class Request(Operation):
    """One HTTP request, and what its answers mean."""

    method: Method = "GET"
    """The method of the request. [Behind a proxy](clients.md#behind-a-proxy), send writes with `POST`."""
    path: Target
    """The path of the request. Placeholders in it are percent-encoded."""
    body: JsonValue = None
    """The body of the request, which is sent as JSON."""
    value: JsonPath | None = None
    """The place of the result in the JSON answer, such as `.items.0.id`,
    [`.items.*.id`](clients.md#lists-and-errors-in-http), or `.` for all.
    Required if the operation returns a value
    """
    missing: list[Status] = Field(default=[])
    """The statuses that mean null, such as 404."""
    refusals: dict[StatusKey, str] = Field(default={})
    """The workload's error for each status that is a valid refusal, such as `{409: mismatch}`."""
    refusal_patterns: dict[RegularExpression, str] = Field(default={}, exclude_if=lambda given: not given)
    """The workload's error for each regular expression that marks a refusal [in the
    body](clients.md#errors-with-status-200).
    """

    @property
    def errors(self) -> set[str]:
        """The errors with which a healthy server refuses it, by status or in the answer."""
        return {*self.refusals.values(), *self.refusal_patterns.values()} - {""}

    @property
    def missing_for_a_value(self) -> str:
        """The place of the value in the answer."""
        return "" if self.value else "value"


class Transaction(Operation):
    """Statements that are committed together, or one such operation for each step of the value."""

    sql: Statements | None = None
    """One statement or several, which run as one transaction.
    Required without `steps`
    """
    steps: dict[str, Transaction] | None = None
    """Instead of `sql`, for `txn` and `rw_txn`: an operation for each type of step."""
    each: bool = False
    """Whether the statements run once for each entry of a value that is a mapping."""
    returns: Literal["value", "list", "mapping"] | None = None
    """The form of the result, which comes from the last statement.
    Required if `sql` returns a value
    """
    no_rows: str | None = None
    """If a statement matches no row, the transaction is rolled back with this error."""

    @property
    def missing_for_a_value(self) -> str:
        """The form of the result."""
        return "" if self.returns or self.steps else "returns"

    @model_validator(mode="after")
    def _one_form(self) -> Transaction:
        one_of(self, ("sql", "steps"))
        return self


class Command(Operation):
    """One Redis command."""

    command: Annotated[list[str | int], Field(min_length=1)]
    """The command and its arguments, such as `[GET, $key]`."""
    refusals: dict[int | str | None, str] = Field(default={})
    """The workload's error for each answer that is a valid refusal, such as `{0: mismatch}`."""


class Message(Operation):
    """Publish a message to a queue, get one, or ask about the server."""

    action: Literal["publish", "get", "declare", "version"]
    """What to do. `publish` is persistent and confirmed, and `get` is acknowledged on delivery."""
    queue: str = "$key"
    """The name of the queue."""

    @property
    def stores_filler(self) -> bool:
        """Whether it publishes: the filler follows the value in the message."""
        return self.action == "publish"


class Client(HandWritten):
    """What all ready-made clients have in common."""

    type: str
    """The type of the client."""
    packages: ClassVar[list[str]]

    @property
    def optional_packages(self) -> list[str]:
        """The Debian packages that only some servers need, so that older nodes are kept without them."""
        return []

    @property
    def settable(self) -> list[str]:
        """The keys that a scenario can set."""
        return [key for key in type(self).model_fields if key != "type"]

    @property
    def settings(self) -> dict[str, Any]:
        """All its keys with their values, as they are in JSON."""
        return dict(json.loads(json.dumps(self.model_dump())))

    @property
    def described(self) -> Mapping[str, Operation]:
        """The operations; none if only the user's program knows them."""
        return {}

    @property
    def variables(self) -> set[str]:
        """The names of the Ansible variables in the settings."""
        names: set[str] = set()
        with_values(self.settings, names.add)
        return names

    @property
    def files(self) -> dict[str, str]:
        """The files of the role that the settings need, by key."""
        return {}


class Driver(Client):
    """A client that speaks the server's protocol itself."""

    operations: Mapping[str, Operation]
    """Each operation of the [workloads](workloads.md) and each state, by name. It must include `read` or
    `health`.
    """
    tls: OptionalTls = None
    """Connects with TLS. `true` takes all defaults."""

    @property
    def described(self) -> Mapping[str, Operation]:
        """The operations."""
        return self.operations

    @property
    def files(self) -> dict[str, str]:
        """The certificates and the key."""
        return {f"tls.{key}": path for key, path in self.tls.files.items()} if self.tls else {}

    @model_validator(mode="after")
    def _has_a_health_check(self) -> Driver:
        if not {"read", "health"} & set(self.operations):
            raise Mistake(
                "operations", given="neither read nor health", allowed="at least one, to check nodes"
            )
        return self


class Http(Driver):
    """A client for JSON over HTTP."""

    headers: Annotated[dict[str, Setting], BeforeValidator(_headers)] = Field(default={})
    """Headers for every request. They can replace `Host` and `Content-Type`."""
    login: Login | None = None
    """The request that returns a token."""
    successes: list[Status] = Field(default=[])
    """Further statuses that mean done, such as 202."""
    failures: list[Status] = Field(default=[])
    """The statuses after which a request certainly had no effect."""
    errors_at: list[JsonPath] = Field(default=[".error", ".errors", ".results.0.error"])
    """The places in a JSON answer at which the server [reports errors](clients.md#errors-with-status-200)."""
    proxy_repeats: Literal["auto", True, False] = "auto"
    """Whether [a proxy](clients.md#behind-a-proxy) may send a request twice."""
    operations: dict[str, Request]
    packages: ClassVar = ["python3-httptools", "python3-uvloop"]


class Sql(Driver):
    """A client for PostgreSQL and MySQL."""

    server: Literal["postgresql", "mysql"]
    """The protocol of the server. MariaDB speaks `mysql`."""
    user: Setting
    """The user who logs in."""
    password: Password = ""
    """The password of that user."""
    database: Setting
    """The database to use."""
    isolation: Literal["serializable", "repeatable read", "read committed", "read uncommitted"] = (
        "serializable"
    )
    """The isolation level of every transaction. A PostgreSQL standby refuses `serializable`."""
    operations: dict[str, Transaction]
    packages: ClassVar = ["python3-psycopg2", "python3-pymysql"]

    @property
    def optional_packages(self) -> list[str]:
        """The library that only MySQL 8 needs."""
        return [FOR_MYSQL_8] if self.server == "mysql" else []


class Redis(Driver):
    """A client for Redis and servers with its protocol."""

    password: Password = ""
    """The password of the server."""
    operations: dict[str, Command]
    packages: ClassVar = ["python3-hiredis"]


class Amqp(Driver):
    """A client for AMQP 0-9-1."""

    user: Setting
    """The user who logs in."""
    password: Password
    """The password of that user."""
    virtual_host: Setting = "/"
    """The virtual host to use."""
    queue_arguments: dict[str, JsonValue] = Field(default={})
    """The arguments with which queues are declared, such as `{x-queue-type: quorum}`."""
    operations: dict[str, Message]
    packages: ClassVar = ["python3-pika"]


@allows("text")
@also_takes("number", "boolean")
def _text(given: Any) -> Any:
    return json.dumps(given) if isinstance(given, (int, float)) else given


def _words(given: Any) -> Any:
    return shlex.split(given) if isinstance(given, str) else given


class Program(Client):
    """The user's own program, which gets each operation as a line of JSON."""

    command: Annotated[list[Annotated[str, BeforeValidator(_text)]], Field(min_length=1)]
    """The program and its arguments, also as one line. It runs without a shell."""
    environment: dict[str, Annotated[Setting, BeforeValidator(_text)]] = Field(default={})
    """Further environment variables for the program. A value may be a [variable](clients.md#secrets)."""
    packages: ClassVar = []

    @model_validator(mode="before")
    @classmethod
    def _split_command(cls, given: dict[str, Any]) -> dict[str, Any]:
        return {key: _words(value) if key == "command" else value for key, value in given.items()}


TYPES: dict[str, type[Client]] = {"http": Http, "sql": Sql, "redis": Redis, "amqp": Amqp, "program": Program}


def parse_client(given: Any) -> Client:
    """Return the ready-made client that a mapping describes; raises ValueError."""
    name = given.get("type") if isinstance(given, dict) else None
    if name not in list(TYPES):
        raise not_among("type", name, TYPES)
    return parse_part(TYPES[name], given)


AnyClient = Annotated[Client | None, PlainValidator(parse_client), AS_IT_IS]
