# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `twin.stand_ins` of `cluster.yml`: the outside services that a twin plays itself."""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import BeforeValidator, Field, field_validator

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.values import quoted, text
from ..inputs.hand_written import HandWritten

MAX_NOTIFIED_HOSTS = 50

NotifiedHost = Annotated[
    str,
    BeforeValidator(
        text(
            r"(?=.{1,253}$)(\*\.)?([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?",
            "a host name in lower case, without scheme, port and path, such as hooks.slack.com",
        )
    ),
]


class StandIns(HandWritten):
    """The outside services that the twin plays itself, inside its seal."""

    certificates: bool = False
    """Whether the twin [answers for Let's Encrypt](stand-ins.md#certificates) and the other usual ACME
    directories.
    """
    notifications: Annotated[list[NotifiedHost], Field(max_length=MAX_NOTIFIED_HOSTS)] = Field(default=[])
    """Hosts that [answer every request with success](stand-ins.md#notifications), such as a chat's webhook or
    a monitor's ping. `*.example.com` names all hosts of a domain.
    """
    secrets: bool | dict[str, str] = False
    """Whether a lookup in a store of secrets gets a made-up value. A mapping also gives the values of some
    [keys](secrets.md#keys).
    """

    @field_validator("secrets", mode="before")
    @classmethod
    def _check_secrets(cls, given: Any) -> Any:
        """Refuse a wrong form without showing a value."""
        if isinstance(given, bool):
            return given
        if not isinstance(given, dict):
            allowed = 'true, false, or a mapping of keys to values, such as {db/password: "abc"}'
            raise Mistake(given="a list" if isinstance(given, list) else "a single value", allowed=allowed)
        mistakes = []
        for key, value in given.items():
            if not (isinstance(key, str) and key):
                mistakes.append(Mistake(given=f"the key {quoted(key)}", allowed="a secret's key, in quotes"))
            elif not isinstance(value, str):
                mistakes.append(
                    Mistake(key, given="a value that is no text", allowed="a text; put it in quotes")
                )
        if mistakes:
            raise Mistakes(mistakes)
        return given

    @property
    def given_secrets(self) -> dict[str, str] | None:
        """The values that the user gives, by their keys; None without a stand-in for secrets."""
        if isinstance(self.secrets, dict):
            return self.secrets
        return {} if self.secrets else None

    @property
    def has_server(self) -> bool:
        """Whether the twin answers for any host."""
        return self.certificates or bool(self.notifications)
