# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pass each request to its stand-in, and report what was asked."""

from __future__ import annotations

import threading
import time
from collections import deque
from typing import Any

from .acme import Acme, Order
from .authority import Issuer
from .challenges import Checked, check_challenge
from .messages import Answer, Request
from .names import Names
from .notifications import answer_notification
from .settings import MAIL, Settings, is_among

MAX_NOTIFICATIONS = 10_000
MAX_ATTEMPTS = 200
QUIET_S = 2.0
LONGEST_WAIT_S = 20.0


class Services:
    """All stand-ins of a twin. Of a notification, it keeps only the time, the caller and the host."""

    def __init__(self, settings: Settings, issuer: Issuer, names: Names):
        self._settings = settings
        self._names = names
        self._acme = Acme(issuer, names.note_order, settings.challenges_ansible)
        self._lock = threading.Lock()
        self._notifications: deque[dict[str, Any]] = deque(maxlen=MAX_NOTIFICATIONS)
        self._last_acme_s = -QUIET_S
        self._checks_until_s = 0.0

    def answer(self, request: Request) -> Answer:
        """Return the answer to a request from the site."""
        with self._lock:
            if is_among(request.host, self._settings.acme_hosts):
                self._last_acme_s = time.monotonic()
                is_checking = self._last_acme_s < self._checks_until_s
                self._acme.check = self._check if is_checking else None
                return self._acme.answer(request)
            if is_among(request.host, self._settings.notified_hosts):
                self._note(request.caller, request.host)
                return answer_notification(request)
        return Answer(421, b"the twin has no stand-in for this host\n")

    def note_mail(self, caller: str) -> None:
        """Record that a mail has come."""
        with self._lock:
            self._note(caller, MAIL)

    def _note(self, caller: str, host: str) -> None:
        self._notifications.append({"wall_s": time.time(), "caller": caller, "host": host})

    def check_challenges(self, seconds: float) -> None:
        """Really ask for challenges from now on. That ends by itself, as no reset restores this host."""
        self._checks_until_s = time.monotonic() + seconds

    def _check(self, kind: str, name: str, token: str, caller: str) -> Checked:
        def places_of(host: str) -> list[str]:
            return sorted(self._names.places_of(host), key=lambda address: address != caller)

        return check_challenge(kind, name, token, places_of)

    def settle(self) -> None:
        """Choose where the ordered names lead. A server that has just started may still be ordering."""
        deadline_s = time.monotonic() + LONGEST_WAIT_S
        while time.monotonic() < min(self._last_acme_s + QUIET_S, deadline_s):
            time.sleep(0.2)
        self._names.settle()

    def report(self) -> dict[str, Any]:
        """Return who has ordered each name, and the latest orders and notifications."""
        with self._lock:
            notifications = list(self._notifications)
            attempts = list(map(_describe_order, self._acme.orders[-MAX_ATTEMPTS:]))
        orders = {name: ordered.caller for name, ordered in self._names.ordered.items()}
        return {"orders": orders, "notifications": notifications, "attempts": attempts}


def _describe_order(order: Order) -> dict[str, Any]:
    return {
        "wall_s": order.wall_s,
        "names": order.names,
        "caller": order.caller,
        "agent": order.agent[:200],
        "status": order.status,
        "problem": order.problem,
        "answered_at": sorted({result.address for result in order.checked.values() if result.address}),
        "is_checked": set(order.checked) == set(order.names),
    }
