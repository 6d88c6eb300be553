# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keys of input files that were renamed or are no longer needed: they stay accepted, with a warning."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.mistake import Mistake
from .validation import Source


def without_deprecated(data: Any, source: Source, keys: Mapping[str, str | None]) -> tuple[Any, list[str]]:
    """Return a file's data with its top-level keys renamed, and the warnings; raises InputError.

    `keys` maps each old key to its new name, or to None if it has no effect.
    """
    if not isinstance(data, Mapping):
        return data, []
    given = {old: new for old, new in keys.items() if old in data}
    for old, new in given.items():
        if new and new in data:
            raise source.refused(
                Mistake(old, given=f"together with {new}, its new name", allowed="one of them")
            )
    warnings = [
        source.located(
            Mistake(old, f"is deprecated; {f'write {new}' if new else 'it has no effect, so remove it'}")
        )
        for old, new in given.items()
    ]
    kept = {key: value for key, value in data.items() if key not in given}
    return kept | {new: data[old] for old, new in given.items() if new}, warnings
