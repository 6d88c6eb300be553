# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `twin.stand_ins` of `cluster.yml`: the outside services that a twin plays itself."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator, Field

from ...module_utils.values import text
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
    """Whether the twin answers for Let's Encrypt and the other usual ACME directories."""
    notifications: Annotated[list[NotifiedHost], Field(max_length=MAX_NOTIFIED_HOSTS)] = Field(default=[])
    """Hosts that answer every request with success, such as a chat's webhook or a monitor's ping.
    `*.example.com` names all hosts of a domain.
    """
    secrets: bool | dict[str, str] = False
    """Whether a lookup in a store of secrets gets a made-up value. A mapping also gives the values of some
    keys.
    """
