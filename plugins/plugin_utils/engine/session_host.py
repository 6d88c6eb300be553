# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A host that is reached through a session with its standing agent."""

from __future__ import annotations

import base64
import contextlib
import json
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.clock_reading import compare_clock
from ...module_utils.remote_shell import SSH_FAILED, was_dropped
from ..inputs.printable import printable
from ..records.node_archive import MOST_BYTES
from . import patience
from .answers import RETURNED, Answer, agent_failed, allowed, problem_of
from .hosts import ANSWER_S, FETCH_S, Host, Settings
from .logins import Logins, pauses_s
from .session import EXIT_S, Closed, Session, Silent

CLOCK_S = 60.0
Command = Sequence[str | bytes]


class SessionHost(Host):
    """A session that has dropped or has fallen silent is opened again.

    Each of `commands` starts the standing agent. The next one is used if the host refuses to run one.

    A working agent sends a heartbeat twice a second, and `patience.py` has the longest silences. A new agent
    kills the silent one, and gets its request. An agent exits with its connection, or after ten idle minutes.
    If a login needs a password, or a connection other than ssh, Ansible runs each request instead.
    """

    def __init__(
        self,
        name: str,
        settings: Settings,
        commands: Sequence[Command],
        logins: Logins,
        interrupted: Callable[[], bool],
        retries: int = 0,
    ):
        super().__init__(name, settings)
        self._commands, self._logins, self._interrupted = list(commands), logins, interrupted
        self._retries = retries
        self._session: Session | None = None
        self._frozen_pid: int | None = None
        self._given_up: Answer = {}

    def close(self, patience_s: float = 0.0) -> int | None:
        """End the session, and so the standing agent; returns the exit status of the command."""
        session, self._session = self._session, None
        return session.close(patience_s) if session else 0

    def ask(self, task: str, arguments: Mapping[str, Any], timeout_s: float = ANSWER_S) -> Answer:
        """Let the agent run a task. After an interrupt, a host that has stayed silent is only healed."""
        if self._given_up and task != "heal":
            return dict(self._given_up)
        after_drop_s, after_failure_s = pauses_s(), [1.0] * self._retries
        while True:
            if (answer := self._try(task, arguments, timeout_s)) is None:
                continue
            pauses = (was_dropped(str(answer.get("msg"))) and after_drop_s) or after_failure_s
            if not (answer.get("unreachable") and pauses):
                return answer
            time.sleep(pauses.pop(0))

    def _try(self, task: str, arguments: Mapping[str, Any], timeout_s: float) -> Answer | None:
        """Return the answer to a task; None if a new session may get one."""

        def silence_s() -> float:
            return patience.silence_s(task, session.has_answered, self._interrupted())

        try:
            with contextlib.nullcontext() if self._session else self._logins.turn():
                session = self._session = self._session or Session(self._commands[0])
                session.await_greeting(timeout_s, silence_s)
            answer = session.exchange(self._request(task, arguments), timeout_s, silence_s)
        except Silent as error:
            return self._after_silence(session, task, str(error))
        except Closed:
            return self._after_end(session)
        except (TimeoutError, ValueError, RecursionError) as error:
            self.close()
            return {"failed": True, "msg": printable(error)}
        self._frozen_pid, self._given_up = None, {}
        return allowed(answer, RETURNED[task])

    def _request(self, task: str, arguments: Mapping[str, Any]) -> bytes:
        given = {"testbed_id": self.settings.testbed_id, **arguments}
        request = {"module": task, "check": False, "arguments": given, "replaces": self._frozen_pid}
        return json.dumps(request).encode() + b"\n"

    def _after_silence(self, session: Session, task: str, reason: str) -> Answer | None:
        self._frozen_pid = session.agent_pid or self._frozen_pid
        self.close()
        answer = {"failed": True, "msg": reason}
        if self._interrupted() and task == "progress":
            return answer
        if session.has_answered:
            return None
        self._given_up = answer if self._interrupted() else {}
        return dict(answer)

    def _after_end(self, session: Session) -> Answer | None:
        status, output = self.close(EXIT_S), session.last_words.decode(errors="replace")
        if session.has_answered:  # the host has rebooted, or its agent was idle or replaced
            return None
        reason = printable(" ".join(output.split())[-300:], 300)
        if status == SSH_FAILED:
            return {"unreachable": True, "msg": reason}
        if session.agent_pid is not None:
            return agent_failed(output)
        if len(self._commands) == 1:
            return {"failed": True, "msg": f"its login or `become` did not start the agent: {reason}"}
        del self._commands[0]
        return None

    def read_clock(self) -> dict[str, float]:
        """Compare the host's clock with this machine's, by round trips to the standing agent."""

        def read_ns() -> int:
            answer = self.ask("clock", {}, CLOCK_S)
            wall_ns = answer.get("wall_ns")
            if not isinstance(wall_ns, int) or not 0 <= wall_ns < 10**19:
                raise ValueError(problem_of(answer) or "its answer is not a time")
            return wall_ns

        return compare_clock(read_ns)

    def fetch(self, run: str, target: Path) -> None:
        """Copy the packed records of a run to a file, piece by piece."""
        deadline_s = time.monotonic() + FETCH_S
        with target.open("wb") as file:
            while file.tell() <= MOST_BYTES:
                left_s = max(round(deadline_s - time.monotonic()), 0)
                answer = self.ask("fetch", {"run": run, "offset": file.tell()}, left_s)
                try:
                    if not file.write(base64.b64decode(answer["piece"])):
                        return
                except KeyError, TypeError, ValueError:
                    raise OSError(problem_of(answer) or "it sent no archive") from None
        raise OSError(f"they are larger than {MOST_BYTES // 2**30} GiB")

    def forget(self, run: str) -> None:
        """Remove the packed records of a run."""
        self.ask("collected", {"run": run})
