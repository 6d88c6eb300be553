# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Install the agent from its archive; this runs from inside the archive."""

from __future__ import annotations

import compileall
import contextlib
import hashlib
import shutil
import zipfile
from importlib.util import cache_from_source
from pathlib import Path

from ..paths import AGENT, CHECKSUM
from . import format_1


def install(archive: Path, target: Path = AGENT) -> None:
    """Unpack and compile the agent, then replace the previous one; exits if that one is still needed."""
    if format_1.in_charge(target) and any(format_1.ask("to-heal", target).values()):
        raise SystemExit(
            "a run or fault of an earlier release is active; wait, or end it with `testbed heal`"
        )
    fresh, previous = target.with_name(".agent.new"), target.with_name(".agent.old")
    for folder in (fresh, previous):
        shutil.rmtree(folder, ignore_errors=True)
    with zipfile.ZipFile(archive) as content:
        content.extractall(fresh)
    _set_modes(fresh)
    _keep_compiled(target, fresh)
    compileall.compile_dir(fresh, quiet=2)
    checksum = hashlib.sha256(archive.read_bytes()).hexdigest()
    (fresh / CHECKSUM.name).write_text(checksum, encoding="utf-8")
    if target.exists():
        target.rename(previous)
    fresh.rename(target)
    shutil.rmtree(previous, ignore_errors=True)


def _set_modes(agent: Path) -> None:
    """Keep the files of clients from other users, as some are keys; and let those run that are programs."""
    for path in agent.glob("*/*/*/roles/*/files/**/*"):
        path.chmod(0o700)


def _keep_compiled(old: Path, fresh: Path) -> None:
    """Copy the compiled code of the files that are unchanged; compiling all of them takes seconds."""
    for source in fresh.rglob("*.py"):
        before = old / source.relative_to(fresh)
        with contextlib.suppress(OSError):
            if before.read_bytes() == source.read_bytes():
                compiled = Path(cache_from_source(str(source)))
                compiled.parent.mkdir(exist_ok=True)
                shutil.copyfile(cache_from_source(str(before)), compiled)
                shutil.copystat(before, source)  # compiled code is valid for a source of the same time
