# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `system.yml` says about the exits of its servers, as it is also stored in the plan."""

from __future__ import annotations

from typing import Annotated, Any

from pydantic import BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among
from ..inputs.fields import RegularExpression, Strict
from ..inputs.hand_written import HandWritten

MEMORY = "memory"
_NAMES = (
    "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN "
    "TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS"
)
SIGNALS = {number: f"SIG{name}" for number, name in enumerate(_NAMES.split(), 1)}
"""The signals of the nodes' Linux, whatever the controller runs."""


def _cause(given: Any) -> Any:
    causes = [MEMORY, *SIGNALS.values()]
    if given is None or given in causes or (type(given) is int and 0 <= given <= 255):
        return given
    raise not_among("", given, causes, advice="or an exit status from 0 to 255")


class AllowedCrash(HandWritten):
    """A crash that is no failure; all of its keys must match."""

    by: Annotated[str | int | None, BeforeValidator(_cause)] = None
    """A signal such as `SIGABRT`, also one that Go's runtime reports before status 2; `memory`, for a kill at
    the memory limit; or an exit status from 0 to 255.
    """
    log: RegularExpression | None = None
    """Matches one of the last 20 lines of the unit's journal before the exit. Indented lines and stack frames
    are skipped. The first lines of Go's report on a signal count too.
    """

    @model_validator(mode="after")
    def _says_something(self) -> AllowedCrash:
        if self.by is None and not self.log:
            raise Mistake(given="neither by nor log", allowed="at least one of them")
        return self


class ExitRules(Strict):
    """Whether every exit of a server is a crash, and which crashes are accepted."""

    never_exits: bool = False
    allowed_crashes: list[AllowedCrash] = Field(default=[])
