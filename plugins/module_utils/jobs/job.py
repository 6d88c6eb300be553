# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A scheduled job and its state, as a host describes them to the controller."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple, Optional

MAX_SCRIPT_BYTES = 2**17
MAX_FILES = 20
_ACME_CLIENT = re.compile(r"certbot|dehydrated|\blego\b|acme|getssl|letsencrypt", re.IGNORECASE)
_PATH = re.compile(r"(?<![\w$.:/-])/[\w./@+-]+")


class Job(NamedTuple):
    """One job. The controller sends its `handle` back to run it. No field has its command's arguments."""

    name: str
    handle: dict[str, Any]
    files: list[str]
    """The files that define it, and then the scripts that it names."""
    title: str = ""
    """Its name in the playbooks: that of its timer, or of its entry in a table of cron."""
    schedule: str = ""
    """The same on hosts that start it at the same instant; empty if its start is random."""
    blocker: str = ""
    """Why it can never run."""
    flaw: str = ""
    """What is wrong with its schedule, as a clause with the job as its subject."""
    is_own: bool = False
    """Whether it lies where no package puts a job."""
    mentions_acme: bool = False


class JobState(NamedTuple):
    """How far a job has got. One that has ended has a `status`, a `blocker` or an `obstacle`."""

    has_ended: bool = True
    status: Optional[int] = None
    output: str = ""
    blocker: str = ""
    """Why the system does not start it."""
    obstacle: str = ""
    """Why it cannot be judged."""
    is_skipped: bool = False
    """Whether that obstacle is a condition of its own, as on a standby."""
    hidden: str = ""
    """A failure inside it that its status does not show."""
    missing: str = ""
    """A command that it could not start."""
    mistake: str = ""
    """A known cause of its failure."""
    flaw: str = ""
    """A harm that it has done, as a clause with the job as its subject."""


RUNNING = JobState(has_ended=False)


def scripts_in(command: str) -> dict[str, str]:
    """Return the text of each script that a command names by its path."""
    scripts = {}
    for name in list(dict.fromkeys(_PATH.findall(command)))[:MAX_FILES]:
        with contextlib.suppress(OSError):
            if Path(name).is_file():
                with Path(name).open("rb") as file:
                    start = file.read(MAX_SCRIPT_BYTES)
                if start.startswith(b"#!") or name.endswith(".sh"):
                    scripts[name] = start.decode(errors="replace")
    return scripts


def mentions_acme(texts: Iterable[str]) -> bool:
    """Return whether any of some commands or scripts names a client of ACME. Pure."""
    return any(map(_ACME_CLIENT.search, texts))
