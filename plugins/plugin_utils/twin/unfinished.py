# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Remember that a twin's playbooks have stopped halfway.

Ansible keeps notifications only in memory. When the playbooks run again, the task that had notified a handler
changes nothing, so they can succeed although a service was never started or restarted.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from pydantic import BaseModel, ValidationError

from ...module_utils.linux.files import write_json
from ...module_utils.words import listed
from ..users_ansible.handlers import Handler
from .playbooks import PlaybookResult

FILE = "unfinished-playbooks.json"
FRESH_START = "For a fresh start, run `testbed down`, then `testbed up`."
MAX_NAMED = 5


class Unfinished(BaseModel):
    """What the tries since the last successful one may have left undone."""

    was_interrupted: bool = False
    """Whether a try has ended without a result, so that its handlers are unknown."""
    handlers: list[Handler] = []
    """Those that were notified, and have not succeeded since."""

    @classmethod
    def read(cls, lab_folder: Path) -> Unfinished | None:
        """Return what a lab remembers; None if its playbooks have left nothing undone."""
        try:
            return cls.model_validate_json((lab_folder / FILE).read_bytes())
        except FileNotFoundError:
            return None
        except ValidationError:
            return cls(was_interrupted=True)


def remember(lab_folder: Path, unfinished: Unfinished | None) -> None:
    """Replace what a lab remembers."""
    if unfinished is None:
        (lab_folder / FILE).unlink(missing_ok=True)
    else:
        write_json(lab_folder / FILE, unfinished.model_dump())


def if_interrupted(earlier: Unfinished | None) -> Unfinished:
    """Return what a lab must remember while its playbooks run, as a kill leaves no time for that. Pure."""
    return Unfinished(was_interrupted=True, handlers=earlier.handlers if earlier else [])


def left_undone(earlier: Unfinished | None, result: PlaybookResult) -> Unfinished | None:
    """Return what this try and the earlier ones may have left undone. Pure."""
    has_stopped_halfway = result.status != 0 and result.has_begun
    if earlier is None and not has_stopped_halfway:
        return None
    earlier = earlier or Unfinished()
    handlers = [handler for handler in earlier.handlers if handler not in result.handlers.succeeded]
    if has_stopped_halfway:
        handlers += [handler for handler in result.handlers.pending if handler not in handlers]
    return Unfinished(was_interrupted=earlier.was_interrupted, handlers=handlers)


def advice_after_failure(unfinished: Unfinished) -> str:
    """Return why repeating `up` may not be enough."""
    risk = "so a repeated `testbed up` can pass without starting or restarting a service"
    if unfinished.handlers:
        return f"Ansible forgets its pending handlers, {risk}: {_name(unfinished.handlers)}. {FRESH_START}"
    if unfinished.was_interrupted:
        return f"An earlier try was interrupted, and may have lost handlers, {risk}. {FRESH_START}"
    return f"No handler is pending, but a repeat may skip tasks that run only after a change. {FRESH_START}"


def warning_before(earlier: Unfinished) -> str:
    """Return the warning for playbooks that are about to run again."""
    ending = "were interrupted" if earlier.was_interrupted else "have failed"
    if earlier.handlers:
        risk = f"Ansible has forgotten these handlers: {_name(earlier.handlers)}"
    else:
        risk = "A service that they start or restart only after a change may be left out"
    return f"The playbooks {ending} on these hosts before. {risk}. {FRESH_START}"


def warning_after_success(unfinished: Unfinished) -> str:
    """Return the warning for repeated playbooks that have succeeded; empty if no handler can be lost."""
    if unfinished.handlers:
        lost = f"these handlers of an earlier try never ran: {_name(unfinished.handlers)}"
    elif unfinished.was_interrupted:
        lost = "the handlers of an interrupted try may never have run"
    else:
        return ""
    return f"The playbooks have passed, but {lost}. A service may be down or have old settings. {FRESH_START}"


def _name(handlers: Sequence[Handler]) -> str:
    hosts_by_name: dict[str, list[str]] = {}
    for handler in handlers:
        hosts_by_name.setdefault(handler.name, []).append(handler.host)
    parts = [f"{name!r} on {listed(hosts)}" for name, hosts in hosts_by_name.items()]
    if len(parts) > MAX_NAMED:
        parts[MAX_NAMED:] = [f"and {len(parts) - MAX_NAMED} more"]
    return "; ".join(parts)
