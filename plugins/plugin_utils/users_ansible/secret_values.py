# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The made-up values of a twin's secrets. The user's Ansible gets this file's text."""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

MARK = "made_up_by_testbed"
"""The entry that marks an open mapping. Its value is the start of the keys of the mapping's fields."""
ANY_FIELD = "*"
_START = "Twin0"  # with it, a password has both cases and a digit, and is never a number
_LENGTH = 32
_MADE_UP = re.compile(rf"{_START}[0-9a-f]{{{_LENGTH - len(_START)}}}")
_USER_NAME = re.compile(r"(?i)(?<![a-z])(user|user[-_]?name|login)$")


def digest_of(key: str) -> str:
    """Return the hexadecimal digits from which a key's value is made."""
    return hashlib.sha256(key.encode(errors="backslashreplace")).hexdigest()


def make_up(key: str) -> str:
    """Return the value of a key. The name of a user is short and in lower case, as many servers demand."""
    if _USER_NAME.search(key):
        return f"twin{digest_of(key)[:8]}"
    return (_START + digest_of(key))[:_LENGTH]


class SecretValues:
    """Answers each key with the value that the user has `given`, or else with a made-up one.

    It calls `note` with each key that it answers, and `noted` returns these keys of all processes.

    Some lookups return a mapping, whose fields only the real store knows. They get an *open mapping*, which
    has every field that a template asks for. That is a plain mapping with the entry `MARK`, because Ansible
    copies results and facts into plain types.
    """

    def __init__(
        self, given: Mapping[str, str], note: Callable[[str], None], noted: Callable[[], Iterable[str]]
    ):
        self.given = given
        self._note = note
        self._noted = noted

    def text(self, key: str) -> str:
        """Return the value of a key."""
        self._note(key)
        return self.given[key] if key in self.given else make_up(key)

    def fields(self, key: str) -> dict[str, Any]:
        """Return a secret with fields; raises ValueError if its given value has none."""
        if key not in self.given:
            return self.open_mapping(f"{key}:")
        try:
            value = json.loads(self.text(key))
        except ValueError:
            value = None
        if not isinstance(value, dict):
            raise ValueError(
                f"twin.stand_ins.secrets: {key}: given a text; allowed: a JSON object, as this secret has "
                f"fields. To give one field, use the key {key}:FIELD"
            )
        return value

    def open_mapping(self, start: str, with_whole_keys: bool = False) -> dict[str, Any]:
        """Return an open mapping of the keys with this start. A loop over it sees only the given ones."""
        self._note(start + ANY_FIELD)
        mapping = {MARK: start}
        for key in self.given:
            if key.startswith(start):
                mapping[key if with_whole_keys else key[len(start) :]] = self.text(key)
        return mapping

    def missing_field(self, mapping: Mapping[str, Any], name: str) -> str:
        """Return the value of a field that an open mapping does not hold."""
        start = str(mapping[MARK])
        if name.startswith(start):
            return self.text(name)
        return self.text(start + (name.lstrip("/") if start.endswith("/") else name))

    def key_of(self, value: object) -> str | None:
        """Return the key of a made-up value; None for any other value."""
        if not (isinstance(value, str) and _MADE_UP.fullmatch(value)):
            return None
        return next((key for key in self._noted() if make_up(key) == value), None)
