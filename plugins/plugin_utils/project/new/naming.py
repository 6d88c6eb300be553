# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The names of a new system and of its lab."""

from __future__ import annotations

import zlib
from pathlib import Path

from ....module_utils.mistake import mistakes_in
from ...cluster.description import parse_system_name
from ...inputs.validation import InputError


def check_name(name: str) -> None:
    """Raise InputError unless a system can have this name."""
    try:
        parse_system_name(name, collection="")
    except ValueError as error:
        raise InputError(mistakes_in(error, "name")) from None


def lab_identity(name: str, project: Path) -> tuple[str, int]:
    """Return a lab's id, and a number up to 255 for its subnet; both keep the labs of projects apart."""
    number = zlib.crc32(f"{project}/{name}".encode()) % 256
    return f"{name.replace('_', '')[:8]}{number}", number
