# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a ready-made client gets access to a server: variables for its secrets, TLS, a login."""

from __future__ import annotations

import re
from typing import Annotated, Any, Literal

from pydantic import (
    BeforeValidator,
    Field,
    JsonValue,
    ValidatorFunctionWrapHandler,
    WrapValidator,
    model_validator,
)

from ...module_utils.load.client_variables import is_variable
from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.fields import AS_IT_IS
from ..inputs.forms import TEXT, allows, also_takes
from ..inputs.hand_written import HandWritten

VARIABLE_SCHEMA = {
    "title": "variable",
    "type": "object",
    "required": ["variable"],
    "additionalProperties": False,
    "properties": {"variable": {**TEXT, "description": "The name of an Ansible variable."}},
}


@allows("text or variable", {"anyOf": [TEXT, VARIABLE_SCHEMA]})
def _or_variable(given: Any, parse: ValidatorFunctionWrapHandler) -> Any:
    if isinstance(given, dict) and not is_variable(given):
        raise Mistake(given="another mapping", allowed="text, or {variable: NAME}")
    return given if is_variable(given) else parse(given)


@allows("text or variable")
@also_takes("number", "boolean")
def _password(given: Any) -> Any:
    """Take any value as text, so that no error repeats it."""
    if given is None:
        return ""
    return given if is_variable(given) else str(given)


Setting = Annotated[str, WrapValidator(_or_variable), AS_IT_IS]
"""Text, or `{variable: NAME}`."""
Password = Annotated[Setting, BeforeValidator(_password)]
Status = Annotated[int, Field(ge=200, le=599)]
Method = Literal["GET", "PUT", "POST", "PATCH", "DELETE"]
Target = Annotated[str, Field(pattern=r"^/[!-~]*$")]
JsonPath = Annotated[str, Field(pattern=r"^\.")]


class Tls(HandWritten):
    """The certificates of a client: paths, or variables with the text of PEM files."""

    ca: Setting = ""
    """Who must have signed the server's certificate.
    Default: the host's own authorities
    """
    certificate: Setting = ""
    """The client's own certificate."""
    key: Setting = ""
    """The key of that certificate, without a passphrase. It may also be in the certificate's file."""
    server_name: Setting = ""
    """A name that the server's certificate must have. It is also sent as SNI and `Host`.
    Default: not checked, as nodes are reached by address
    """
    verify: bool = True
    """With `false`, any certificate is accepted. Not with `ca`."""

    @property
    def files(self) -> dict[str, str]:
        """The paths in the role's `files/`, by key."""
        given = {"ca": self.ca, "certificate": self.certificate, "key": self.key}
        paths = {key: each for key, each in given.items() if each and isinstance(each, str)}
        return {key: path for key, path in paths.items() if not path.startswith("/") and "\n" not in path}

    @model_validator(mode="after")
    def _sound(self) -> Tls:
        if self.key and not self.certificate:
            raise Mistake("certificate", "is required but missing; the key belongs to one")
        if self.ca and not self.verify:
            raise Mistake("ca", given="with `verify: false`", allowed="one of them")
        return self


@also_takes("boolean")
def _tls(given: Any) -> Any:
    if isinstance(given, bool):
        return {} if given else None
    return given


OptionalTls = Annotated[Tls | None, BeforeValidator(_tls)]


class Login(HandWritten):
    """The HTTP request that returns a token, the header that carries it, and the statuses that reject it."""

    method: Method = "POST"
    """The method of the request."""
    path: Target
    """The path of the request, which is sent as it is written."""
    body: JsonValue = None
    """The body of the request, which is sent as JSON."""
    value: JsonPath
    """The place of the token in the JSON answer, such as `.token`."""
    header: str = "Authorization: Bearer $token"
    """The header that every other request gets. It must contain `$token`."""
    expired: list[Status] = Field(default=[401])
    """The statuses that reject a token **before the request has any effect**."""

    @model_validator(mode="after")
    def _carries_the_token(self) -> Login:
        if not re.fullmatch(r"[\w-]+:[ -~]*\$token[ -~]*", self.header):
            raise Mistake("header", given=quoted(self.header), allowed="a line such as 'X-Token: $token'")
        return self
