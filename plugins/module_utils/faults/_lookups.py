# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Resolve names as a process that starts now would."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Iterable, Sequence
from typing import Optional

from ..waiting import wait_until

# Seconds that a lookup may take.
LOOKUP_S = 2.5

# The addresses of each name; None if they are unknown.
Answers = dict[str, Optional[list[str]]]


def parse_answers(output: str) -> list[str]:
    """Return the addresses in the output of `getent ahosts`, each once."""
    return list(dict.fromkeys(line.split()[0] for line in output.splitlines() if line.strip()))


def addresses_in(hosts: str, name: str) -> list[str]:
    """Return the addresses of a name in a hosts file. Pure."""
    lines = [line.partition("#")[0].split() for line in hosts.splitlines()]
    addresses = (parts[0] for parts in lines if name.lower() in [part.lower() for part in parts[1:]])
    return list(dict.fromkeys(addresses))


def same(addresses: Optional[Sequence[str]], wanted: Optional[Sequence[str]]) -> bool:
    """Whether two answers are known and equal, in any order. Pure."""
    return addresses is not None and wanted is not None and set(addresses) == set(wanted)


class Lookups:
    """Lookups in progress, one process per name."""

    def __init__(self, names: Iterable[str]):
        self.processes = {
            one: subprocess.Popen(
                ["getent", "ahosts", one], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
            )
            for one in names
        }
        self.deadline = time.monotonic() + LOOKUP_S

    def done(self) -> bool:
        """Whether all lookups have ended or timed out; does not block."""
        ended = all(process.poll() is not None for process in self.processes.values())
        return ended or time.monotonic() > self.deadline

    def answers(self) -> Answers:
        """Return the answers, None for lookups that have not ended; kills those."""
        answers: Answers = {}
        for one, process in self.processes.items():
            ended = process.poll() is not None
            process.kill()  # does nothing to one that has ended
            output, _ = process.communicate()
            answers[one] = (parse_answers(output) if process.returncode == 0 else []) if ended else None
        return answers


def look_up(names: Iterable[str], timeout_s: float = LOOKUP_S) -> Answers:
    """Resolve names and wait for the answers; None for those that time out."""
    running = Lookups(names)
    wait_until(running.done, timeout_s, 0.005)
    return running.answers()


def resolved_before(names: Iterable[str], looked_up: Answers, hosts: str) -> Answers:
    """Return what names resolved to before: the lookup's answer, else the hosts file's, else None. Pure."""
    return {
        one: looked_up[one] if looked_up.get(one) is not None else addresses_in(hosts, one) or None
        for one in names
    }


def as_before(wanted: Answers, now: Answers) -> bool:
    """Whether names resolve as before; an unknown answer counts as a difference. Pure."""
    return all(same(now.get(one), addresses) for one, addresses in wanted.items())
