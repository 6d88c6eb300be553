# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Switch a machine's power through its management controller, by Redfish (DMTF's DSP0266)."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import urllib.parse
from typing import Any, Optional

from ..lab.command import LabError
from ..values import quoted
from ..waiting import wait_until
from ..words import printable
from .redfish_tls import connect
from .switch import Record

RESET = "#ComputerSystem.Reset"
# Whether a system in this state has power. In any other, such as PoweringOff or null, that is not known.
HAS_POWER = {"On": True, "PoweringOn": True, "Paused": True, "Off": False}
# Seconds for a system to reach one of these states.
SETTLE_S = 20.0
HTTPS_PORT = 443
REDIRECTS = (301, 302, 303, 307, 308)
MOST_REDIRECTS, MOST_ANSWER_BYTES = 5, 2**22


class Redfish:
    """Power of one system behind a Redfish service, whose certificate is always checked."""

    def __init__(self, settings: Record):
        self.address, self.port = str(settings["address"]), int(settings.get("port") or HTTPS_PORT)
        self.base = f"https://{self.address}:{self.port}"
        self.system_id = settings.get("system")
        secret = base64.b64encode(f"{settings['user']}:{settings['password']}".encode()).decode("ascii")
        self.headers = {
            "Authorization": f"Basic {secret}",
            "Accept": "application/json",
            "OData-Version": "4.0",
        }
        self.ca, self.fingerprint = settings.get("ca"), settings.get("fingerprint")
        self._path: Optional[str] = None

    def running(self) -> bool:
        """Return whether the system has power; waits while that is not known, then raises LabError."""
        state = None

        def is_known() -> bool:
            nonlocal state
            state = self._system().get("PowerState")
            return str(state) in HAS_POWER

        if not wait_until(is_known, SETTLE_S, 0.5):
            raise LabError(
                f"the system at {self.base} is neither on nor off after {SETTLE_S:g} s: its PowerState is "
                f"{'null' if state is None else quoted(state)}"
            )
        return HAS_POWER[str(state)]

    def off(self) -> None:
        """Cut the power at once."""
        self._reset("ForceOff")

    def on(self) -> None:
        """Switch the power on."""
        self._reset("On")

    def _reset(self, kind: str) -> None:
        """Request a reset of this type; raises LabError if the system does not support it."""
        action = _object(_object(self._system().get("Actions")).get(RESET))
        supported = action.get("ResetType@Redfish.AllowableValues")
        if "target" not in action or (isinstance(supported, list) and kind not in supported):
            names = printable(", ".join(map(str, _list(supported)))) or "none"
            raise LabError(f"the system at {self.base} does not support {kind}; it supports {names}")
        self._ask(str(action["target"]), json.dumps({"ResetType": kind}).encode())

    def _system(self) -> Record:
        if self._path is None:
            members = _list(self._get("/redfish/v1/Systems").get("Members"))
            paths = [str(_object(one).get("@odata.id")) for one in members]
            self._path = chosen_system(paths, self.system_id, self.base)
        return self._get(self._path)

    def _get(self, link: str) -> Record:
        resource = _json(self._ask(link))
        if not isinstance(resource, dict):
            raise LabError(f"{self.base} did not answer {quoted(link)} with a JSON object")
        return resource

    def _ask(self, link: str, body: Optional[bytes] = None) -> bytes:
        """Send a GET, or a POST of `body`, and follow redirects within the service; returns the content."""
        path = "/"
        for _attempt in range(MOST_REDIRECTS + 1):
            path = own_path(self.base + path, link)
            answer, content = self._send(path, body)
            if 200 <= answer.status < 300:
                return content
            link = answer.getheader("Location", "")
            if answer.status not in REDIRECTS or not link:
                raise self._error(path, f"{answer.status} {answer.reason}", error_message(content))
            if answer.status == 303:  # the request was carried out; the link leads to its result
                body = None
        raise self._error(path, f"more than {MOST_REDIRECTS} redirects")

    def _send(self, path: str, body: Optional[bytes]) -> tuple[http.client.HTTPResponse, bytes]:
        headers = {**self.headers, **({"Content-Type": "application/json"} if body else {})}
        try:
            with contextlib.closing(connect(self.address, self.port, self.ca, self.fingerprint)) as trusted:
                trusted.request("POST" if body else "GET", path, body, headers)
                with trusted.getresponse() as answer:
                    return answer, answer.read(MOST_ANSWER_BYTES)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise self._error(path, str(error)) from None

    def _error(self, path: str, *reasons: str) -> LabError:
        return LabError(printable(": ".join([self.base + path, *filter(None, reasons)])))


def own_path(url: str, link: str) -> str:
    """Return the path and query of a link found at `url`. Pure.

    Raises LabError if it leads to another scheme, host or port, which would receive the password.
    """
    with contextlib.suppress(ValueError):
        here, there = urllib.parse.urlsplit(url), urllib.parse.urlsplit(urllib.parse.urljoin(url, link))
        if _service(here) == _service(there):
            return "/" + there.path.lstrip("/") + (f"?{there.query}" if there.query else "")
    raise LabError(f"{printable(url)} refers to {quoted(link)}, which is not one of its own paths")


def _service(url: urllib.parse.SplitResult) -> tuple[str, Optional[str], int]:
    return url.scheme, url.hostname, HTTPS_PORT if url.port is None else url.port


def error_message(content: bytes) -> str:
    """Return the text of an error response: its ExtendedInfo, else its general message, if any. Pure."""
    error = _object(_object(_json(content)).get("error"))
    details = [
        text
        for info in map(_object, _list(error.get("@Message.ExtendedInfo")))
        for text in (info.get("Message") or info.get("MessageId"), info.get("Resolution"))
        if text
    ]
    return " ".join(text for text in details or [error.get("message")] if isinstance(text, str))


def chosen_system(members: list[str], wanted: Optional[str], base: str) -> str:
    """Return the path of the wanted system, or of the only one; raises LabError. Pure."""
    names = {path.rstrip("/").rpartition("/")[2]: path for path in members}
    if wanted is None and len(names) == 1:
        return next(iter(names.values()))
    if wanted in names:
        return names[str(wanted)]
    allowed = printable(", ".join(sorted(names))) or "none"
    raise LabError(f"power.system: given {wanted!r} for {base}; allowed: {allowed}")


def _json(content: bytes) -> Any:
    with contextlib.suppress(ValueError, RecursionError):
        return json.loads(content)
    return None


def _object(value: Any) -> Record:
    return value if isinstance(value, dict) else {}


def _list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []
