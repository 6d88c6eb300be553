# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files of a role that travel with its client: programs, libraries, certificates."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted

MOST_MB = 100


def is_in(folder: Path, name: str) -> bool:
    """Whether a text is the relative path of something in a folder."""
    path = Path(name)
    return (
        bool(path.parts)
        and not path.is_absolute()
        and ".." not in path.parts
        and os.access(folder / path, os.R_OK)
    )


def files_in(folder: Path, names: Iterable[str]) -> list[Path]:
    """Return the named files, and those in the named folders."""
    return sorted({path for name in names for path in _files_below(folder / name)})


def _files_below(path: Path, above: tuple[Path, ...] = ()) -> Iterator[Path]:
    """Follow links, as package managers make them, unless they lead in a circle."""
    if path.is_file():
        yield path
    elif path.is_dir() and path.name != "__pycache__" and path.resolve() not in above:
        for each in path.iterdir():
            yield from _files_below(each, (*above, path.resolve()))


def _is_encrypted(path: Path) -> bool:
    with contextlib.suppress(OSError), path.open("rb") as file:
        return file.read(15) == b"$ANSIBLE_VAULT;"
    return False


def file_problems(
    folder: Path, names: Mapping[str, str], in_commands: Collection[tuple[str, str]]
) -> Iterator[Mistake]:
    """Yield what is wrong with the files that keys name; `in_commands` pairs a command's key with a file."""
    missing = {key: name for key, name in names.items() if not is_in(folder, name)}
    for key, name in missing.items():
        yield Mistake(key, given=quoted(name), allowed=f"a path in {os.path.relpath(folder)}/")
    encrypted = Mistake(given="an encrypted file", allowed="a plain one, or {variable: NAME} from the vault")
    for key, name in names.items():
        if key not in missing and _is_encrypted(folder / name):
            yield encrypted.under(key)
    for key, name in in_commands:
        if _is_encrypted(folder / name):
            yield Mistake(key, f"{name}: {encrypted}")
    every_name = [*names.values(), *(name for _key, name in in_commands)]
    size_mb = 0 if missing else sum(path.stat().st_size for path in files_in(folder, every_name)) / 1e6
    if size_mb > MOST_MB:
        yield Mistake(
            "client_files", given=f"{size_mb:.0f} MB", allowed=f"{MOST_MB} MB. Put the rest into the image"
        )
