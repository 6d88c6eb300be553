# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the user says about a history, because its file cannot."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ...module_utils.values import not_allowed, quoted
from ...module_utils.words import listed
from ..inputs.validation import InputError
from .edn import read_values

ORDERS = ("line", "time")
MODELS_OF = {
    "initial": ("counter", "key_value", "register", "rw_register"),
    "total": ("bank",), "accounts": ("bank",), "negative_balances": ("bank",),
}  # fmt: skip
"""The options that only some models have."""


@dataclass(frozen=True, slots=True)
class Options:
    """The options for one history; docs/reference/histories.md describes them."""

    initial: Any = None
    total: int | None = None
    accounts: frozenset[str] | None = None
    negative_balances: bool | None = None
    rename: Mapping[str, str] = field(default_factory=dict)
    order_by: str | None = None

    def check_for(self, model: str) -> None:
        """Raise InputError if an option would have no effect on a model."""
        for name, models in MODELS_OF.items():
            if getattr(self, name) is not None and model not in models:
                raise InputError([f"{name}: is an option of {listed(models)}, but the model is {model}"])


def parse_options(
    initial: str | None = None,
    total: int | None = None,
    accounts: str | None = None,
    negative_balances: bool | None = None,
    rename: str | None = None,
    order_by: str | None = None,
) -> Options:
    """Return the options as the user typed them; raises InputError."""
    if order_by not in (None, *ORDERS):
        raise InputError([f"order_by: {not_allowed(order_by, ORDERS)}"])
    pairs = [[name.strip(" :") for name in pair.lower().split("=")] for pair in _split(rename or "")]
    if not all(len(pair) == 2 and all(pair) for pair in pairs):
        raise InputError([f"rename: given {quoted(rename)}; allowed: pairs such as get=read,set=write"])
    return Options(
        None if initial is None else _one_value(initial), total,
        _accounts(accounts) if accounts else None,
        negative_balances or None, dict(pairs), order_by,
    )  # fmt: skip


def _accounts(text: str) -> frozenset[str]:
    """Return the names in `0,1` or `0 1`, which may be in brackets."""
    inside = text.strip()[1:-1] if re.fullmatch(r"\s*\[[^\[\]]*\]\s*", text) else text
    names = _split(inside) if "," in inside else inside.split()
    return frozenset(name.removeprefix(":").strip('"') for name in names)


def _split(text: str) -> list[str]:
    return [part.strip() for part in text.split(",") if part.strip()]


def _one_value(text: str) -> Any:
    try:
        (value,) = read_values("nil" if text == "null" else text)
    except ValueError:
        allowed = 'one value as EDN, such as 0, "a" or [1 2]'
        raise InputError([f"initial: given {quoted(text)}; allowed: {allowed}"]) from None
    return value
