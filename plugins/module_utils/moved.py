# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the old path of a Python module working, with a warning that names the new one."""

from __future__ import annotations

import warnings
from collections.abc import Callable
from types import ModuleType
from typing import Any


def forward(old: str, module: ModuleType, **renamed: str) -> Callable[[str], Any]:
    """Return the `__getattr__` of the module `old`, whose names are now in `module`, some of them renamed."""

    def attribute(name: str) -> Any:
        if name == "__all__":
            return [*renamed, *(each for each in vars(module) if not each.startswith("_"))]
        new = renamed.get(name, name)
        if name.startswith("__") or not hasattr(module, new):
            raise AttributeError(f"module {old!r} has no attribute {name!r}")
        message = f"{old}.{name} is deprecated; import {new} from {module.__name__}"
        warnings.warn(message, FutureWarning, stacklevel=2)
        return getattr(module, new)

    return attribute
