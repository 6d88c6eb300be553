# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fields with the files and the arguments of `ansible-playbook`, in `cluster.yml` and `system.yml`."""

from __future__ import annotations

import shlex
from typing import Annotated, Any

from pydantic import Field

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted

FilePath = Annotated[str, Field(pattern=r"^[^\x00]+$")]


def with_split_arguments(given: Any) -> Any:
    """Take `arguments` also as one line, which is split as a shell would split it."""
    line = given.get("arguments") if isinstance(given, dict) else None
    if not isinstance(line, str):
        return given
    try:
        return {**given, "arguments": shlex.split(line)}
    except ValueError:
        raise Mistake("arguments", given=quoted(line), allowed="closed quotes") from None
