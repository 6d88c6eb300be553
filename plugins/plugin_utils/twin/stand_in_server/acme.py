# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ACME protocol (RFC 8555), with the times for renewals (RFC 9773)."""

from __future__ import annotations

import base64
import hashlib
import json
import re
import secrets
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from typing import Any

from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm

from .authority import PROFILES, Issuer, end_of, lifetime_of
from .challenges import Checked
from .messages import Answer, Request, is_host_name, json_answer

DIRECTORY = {
    "keyChange": "key-change",
    "newAccount": "new-acct",
    "newNonce": "new-nonce",
    "newOrder": "new-order",
    "renewalInfo": "renewal-info",
    "revokeCert": "revoke-cert",
}
CHALLENGE_TYPES = ("http-01", "dns-01", "tls-alpn-01")
ANSIBLE_AGENT = "ansible-httpget"
DNS_PLUGIN = re.compile(r"Authenticator/\S*dns", re.IGNORECASE)
"""certbot names its plugin in its User-Agent."""
MAX_NAMES_IN_ORDER = 100
MAX_REMEMBERED = 2000
ORDER_LIFETIME = timedelta(days=7)
SHORT_LIFETIME = timedelta(days=10)
WINDOWS_IN_LIFETIME = 45
USUAL_PROFILE = "classic"
# The members of a public key that its thumbprint covers (RFC 7638).
KEY_MEMBERS = ("crv", "e", "kty", "n", "x", "y")

Check = Callable[[str, str, str, str], Checked]
"""Asks for a challenge, given its type, its name, its token, and the address that has ordered it."""


class Problem(Exception):
    """An error of ACME, with its status and the last part of its type."""

    def __init__(self, status: int, kind: str, detail: str):
        super().__init__(detail)
        self.answer = json_answer(
            status, {"type": f"urn:ietf:params:acme:error:{kind}", "detail": detail, "status": status}
        )


@dataclass
class Order:
    """An order of some names. A client must answer a challenge for each of the `pending` ones."""

    names: list[str]
    pending: set[str]
    answered_by: dict[str, str] = field(default_factory=dict)
    """The type of the challenge that the client has chosen for a name."""
    profile: str = USUAL_PROFILE
    chain: str = ""
    caller: str = ""
    agent: str = ""
    wall_s: float = field(default_factory=time.time)
    checked: dict[str, Checked] = field(default_factory=dict)
    """By name, the result of a challenge that was really asked for."""

    @property
    def problem(self) -> str:
        """Why a challenge has failed; empty if none has."""
        return next((result.problem for result in self.checked.values() if result.problem), "")

    @property
    def status(self) -> str:
        """Its status in ACME's words."""
        if self.chain:
            return "valid"
        if self.problem:
            return "invalid"
        return "pending" if self.pending else "ready"

    def status_of(self, name: str) -> str:
        """Return the status of one name's challenge."""
        if self.checked.get(name, Checked()).problem:
            return "invalid"
        return "pending" if name in self.pending else "valid"


@dataclass(frozen=True)
class _Call:
    """A request with its signed parts decoded. `arguments` are the parts of its path after the resource."""

    request: Request
    arguments: Sequence[str]
    header: Mapping[str, Any]
    payload: Mapping[str, Any]

    def url(self, *parts: object) -> str:
        return "/".join([f"https://{self.request.host}/acme", *map(str, parts)])


class Acme:
    """An ACME server that checks no signature or nonce, and usually no challenge.

    An order is authorised at once, so that no client calls its DNS provider. Ansible's modules then return no
    challenge, which breaks a task that takes one for granted. So they can get a challenge, and any answer to
    it is accepted.

    While it has a `check`, as in a rehearsal, each order gets a challenge that is really asked for. Only an
    order that needs DNS is still authorised at once.

    Accounts and orders live in memory. An account that the server does not know is valid, so a client can go
    on after a restart, or with an account of the real authority. The caller serves one request at a time.
    """

    def __init__(
        self, issuer: Issuer, on_order: Callable[[Sequence[str], str], None], challenges_ansible: bool = False
    ):
        self._issuer = issuer
        self._on_order = on_order
        self._challenges_ansible = challenges_ansible
        self.check: Check | None = None
        self._contacts: dict[str, Any] = {}
        self._orders: dict[str, Order] = {}
        self._resources: dict[str, Callable[[_Call], Answer]] = {
            "new-nonce": self._new_nonce,
            "new-acct": self._new_account,
            "acct": self._account,
            "new-order": self._new_order,
            "order": self._order,
            "authz": self._authorization,
            "chall": self._challenge,
            "finalize": self._finalize,
            "cert": self._certificate,
            "renewal-info": self._renewal_info,
            "key-change": self._agree,
            "revoke-cert": self._agree,
        }

    @property
    def orders(self) -> list[Order]:
        """The latest orders."""
        return list(self._orders.values())

    def answer(self, request: Request) -> Answer:
        """Return the answer to any request."""
        try:
            answer = self._route(request)
        except Problem as problem:
            answer = problem.answer
        except (AttributeError, LookupError, RecursionError, TypeError, ValueError):
            answer = Problem(400, "malformed", "the twin's stand-in cannot read this request").answer
        headers = {"Replay-Nonce": _encode(secrets.token_bytes(16)), "Cache-Control": "no-store"}
        return replace(answer, headers={**answer.headers, **headers})

    def _route(self, request: Request) -> Answer:
        resource, *arguments = request.path.partition("?")[0].removeprefix("/acme/").strip("/").split("/")
        if resource.startswith("eab-credentials"):  # ZeroSSL's clients first fetch a key for their account
            key = _encode(secrets.token_bytes(32))
            return json_answer(200, {"success": True, "eab_kid": "twin", "eab_hmac_key": key})
        signed = json.loads(request.body or "{}")
        call = _Call(request, arguments, _signed_part(signed, "protected"), _signed_part(signed, "payload"))
        # Each authority has its directory at a path of its own.
        return self._resources.get(resource, self._directory)(call)

    def _directory(self, call: _Call) -> Answer:
        urls = {name: call.url(resource) for name, resource in DIRECTORY.items()}
        profiles = {name: call.url("profiles", name) for name in PROFILES}
        return json_answer(200, {**urls, "meta": {"termsOfService": call.url("terms"), "profiles": profiles}})

    def _new_nonce(self, call: _Call) -> Answer:
        return Answer(200 if call.request.method == "HEAD" else 204)

    def _agree(self, _call: _Call) -> Answer:
        return json_answer(200, {})

    def _new_account(self, call: _Call) -> Answer:
        """Name the account after its key's thumbprint, so that the key always has the same account."""
        key = {name: value for name, value in call.header["jwk"].items() if name in KEY_MEMBERS}
        number = hashlib.sha256(json.dumps(key, sort_keys=True, separators=(",", ":")).encode()).hexdigest()
        exists = number in self._contacts or call.payload.get("onlyReturnExisting")
        if not exists:
            _remember(self._contacts, number, call.payload.get("contact") or [])
        account = {**self._describe_account(number), "key": key}
        return json_answer(200 if exists else 201, account, Location=call.url("acct", number))

    def _account(self, call: _Call) -> Answer:
        number = call.arguments[0]
        if call.payload.get("contact") is not None:
            _remember(self._contacts, number, call.payload["contact"])
        account = self._describe_account(number)
        if call.payload.get("status") == "deactivated":
            account["status"] = "deactivated"
        return json_answer(200, account)

    def _describe_account(self, number: str) -> dict[str, Any]:
        return {"status": "valid", "contact": self._contacts.get(number, [])}

    def _new_order(self, call: _Call) -> Answer:
        names = list(dict.fromkeys(map(_ordered_name, call.payload["identifiers"])))
        if not 1 <= len(names) <= MAX_NAMES_IN_ORDER:
            raise Problem(400, "malformed", f"an order has from 1 to {MAX_NAMES_IN_ORDER} names")
        profile = call.payload.get("profile") or USUAL_PROFILE
        if profile not in PROFILES:
            raise Problem(400, "invalidProfile", f"the profiles are {', '.join(PROFILES)}")
        number = secrets.token_hex(16)
        order = Order(names, pending=set(names) if self._needs_challenge(call.request, names) else set())
        order.profile = profile
        order.caller = call.request.caller
        order.agent = call.request.agent
        _remember(self._orders, number, order)
        self._on_order(names, call.request.caller)
        return self._describe_order(call, number, 201)

    def _needs_challenge(self, request: Request, names: Sequence[str]) -> bool:
        needs_dns = any(name.startswith("*.") for name in names)
        if request.agent == ANSIBLE_AGENT:
            return self._challenges_ansible and not needs_dns
        return self.check is not None and not (needs_dns or DNS_PLUGIN.search(request.agent))

    def _find_order(self, call: _Call) -> Order:
        if call.arguments[0] not in self._orders:
            raise Problem(404, "malformed", "no such order")
        return self._orders[call.arguments[0]]

    def _order(self, call: _Call) -> Answer:
        self._find_order(call)
        return self._describe_order(call, call.arguments[0], 200)

    def _describe_order(self, call: _Call, number: str, status: int) -> Answer:
        order = self._orders[number]
        content = {
            "status": order.status,
            "expires": _stamp(datetime.now(UTC) + ORDER_LIFETIME),
            "identifiers": list(map(_identifier, order.names)),
            "authorizations": [call.url("authz", number, place) for place in range(len(order.names))],
            "finalize": call.url("finalize", number),
            "profile": order.profile,
        }
        if order.chain:
            content["certificate"] = call.url("cert", number)
        return json_answer(status, content, Location=call.url("order", number))

    def _authorization(self, call: _Call) -> Answer:
        order = self._find_order(call)
        name = order.names[int(call.arguments[1])]
        kinds = [order.answered_by[name]] if name in order.answered_by else CHALLENGE_TYPES
        content: dict[str, Any] = {
            "identifier": _identifier(name.removeprefix("*.")),
            "status": order.status_of(name),
            "expires": _stamp(datetime.now(UTC) + ORDER_LIFETIME),
            "challenges": [self._describe_challenge(call, name, kind) for kind in kinds],
        }
        if name.startswith("*."):
            content["wildcard"] = True
        if call.payload.get("status") == "deactivated":
            content["status"] = "deactivated"
        return json_answer(200, content)

    def _challenge(self, call: _Call) -> Answer:
        order = self._find_order(call)
        number, place, kind = call.arguments
        name = order.names[int(place)]
        if kind not in CHALLENGE_TYPES:
            raise Problem(404, "malformed", "no such challenge")
        if name in order.pending:
            order.pending.remove(name)
            order.answered_by[name] = kind
            if self.check and kind != "dns-01":
                order.checked[name] = self.check(kind, name, _token(number, name), order.caller)
        link = f'<{call.url("authz", number, int(place))}>;rel="up"'
        return json_answer(200, self._describe_challenge(call, name, kind), Link=link)

    def _describe_challenge(self, call: _Call, name: str, kind: str) -> dict[str, Any]:
        number = call.arguments[0]
        order = self._orders[number]
        challenge: dict[str, Any] = {
            "type": kind,
            "url": call.url("chall", number, order.names.index(name), kind),
            "status": order.status_of(name),
            "token": _token(number, name),
        }
        if challenge["status"] == "invalid":
            detail = order.checked[name].problem
            challenge["error"] = {"type": "urn:ietf:params:acme:error:unauthorized", "detail": detail}
        if challenge["status"] == "valid":
            challenge["validated"] = _stamp(datetime.now(UTC))
        return challenge

    def _finalize(self, call: _Call) -> Answer:
        order = self._find_order(call)
        if order.pending or order.problem:
            raise Problem(403, "orderNotReady", "a challenge has not been answered")
        try:
            request = x509.load_der_x509_csr(_decode(call.payload["csr"]))
            if _requested_names(request) != set(order.names):
                raise Problem(400, "badCSR", "the request and the order have different names")
            order.chain = self._issuer.issue(order.names, request, PROFILES[order.profile])
        except (ValueError, UnsupportedAlgorithm, x509.InvalidVersion, x509.DuplicateExtension):
            raise Problem(400, "badCSR", "the request cannot be read") from None
        return self._describe_order(call, call.arguments[0], 200)

    def _certificate(self, call: _Call) -> Answer:
        chain = self._find_order(call).chain
        if not chain:
            raise Problem(404, "malformed", "the order has no certificate")
        return Answer(200, chain.encode(), "application/pem-certificate-chain")

    def _renewal_info(self, call: _Call) -> Answer:
        """Suggest the last third of a certificate's life, or half of a short one, as Let's Encrypt does."""
        serial_number = int.from_bytes(_decode(call.arguments[0].rpartition(".")[2]))
        end = end_of(serial_number)
        if end is None:
            raise Problem(404, "malformed", "another authority has issued this certificate")
        lifetime = lifetime_of(serial_number)
        start = end - lifetime / (2 if lifetime < SHORT_LIFETIME else 3)
        window = {"start": _stamp(start), "end": _stamp(start + lifetime / WINDOWS_IN_LIFETIME)}
        return json_answer(200, {"suggestedWindow": window}, **{"Retry-After": "21600"})


def _token(order_number: str, name: str) -> str:
    return _encode(hashlib.sha256(f"{order_number}/{name}".encode()).digest())


def _ordered_name(identifier: Mapping[str, str]) -> str:
    value = identifier["value"].lower()
    if identifier["type"] == "ip":
        return str(ip_address(value))
    if identifier["type"] != "dns" or not is_host_name(value.removeprefix("*.")):
        raise Problem(400, "rejectedIdentifier", f"{value[:300]!r} is no name with a domain")
    return value


def _identifier(name: str) -> dict[str, str]:
    return {"type": "dns" if is_host_name(name.removeprefix("*.")) else "ip", "value": name}


def _requested_names(request: x509.CertificateSigningRequest) -> set[str]:
    names = [part.value for part in request.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)]
    for extension in request.extensions:
        if isinstance(extension.value, x509.SubjectAlternativeName):
            names += [name.value for name in extension.value]
    return {str(name).lower() for name in names}


def _remember(table: dict[str, Any], key: str, value: object) -> None:
    """Add to a table, and drop its oldest entry if it is full."""
    table[key] = value
    if len(table) > MAX_REMEMBERED:
        del table[next(iter(table))]


def _signed_part(signed: Mapping[str, str], name: str) -> dict[str, Any]:
    return dict(json.loads(_decode(signed.get(name, "")) or "{}"))


def _encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def _decode(text: str) -> bytes:
    return base64.urlsafe_b64decode(f"{text}==")


def _stamp(instant: datetime) -> str:
    return instant.strftime("%Y-%m-%dT%H:%M:%SZ")
