# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reach the API and the files of a twin's own Prometheus or Alertmanager, which may run in a container.

Each task runs in a process of its own, so it may enter the server's namespaces.
"""

from __future__ import annotations

import contextlib
import ctypes
import http.client
import os
import posixpath
import signal
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ..linux.processes import PROC
from .enrolment import require_own_host
from .site_monitors import ALERTMANAGER, PROMETHEUS, arguments_of, program_of

DEFAULT_PORTS = {PROMETHEUS: 9090, ALERTMANAGER: 9093}
DEBIAN_FOLDER = "/etc/prometheus"
"""Debian's builds look there for their configuration, and all others in their working directory."""
ANSWER_S = 20.0
MAX_BYTES = 2**22
# These system calls have the same numbers on all architectures.
OPEN_TREE, MOVE_MOUNT = 428, 429
AT_FDCWD, OPEN_TREE_CLONE, FROM_DESCRIPTOR, FOLLOW_TARGET, MNT_DETACH = -100, 1, 0x4, 0x10, 2
_LIBC = ctypes.CDLL(None, use_errno=True)


def option(arguments: Sequence[str], name: str) -> str:
    """Return the value of an option in a command line; empty without one. Pure."""
    for word, following in zip(arguments, [*arguments[1:], ""]):
        key, has_value, value = word.partition("=")
        if key == f"--{name}":
            return value if has_value else following
    return ""


def api_of(arguments: Sequence[str]) -> tuple[str, int, str]:
    """Return the host, the port and the first part of the path of a server's API. Pure."""
    host, _colon, port = option(arguments, "web.listen-address").rpartition(":")
    prefix = option(arguments, "web.route-prefix") or urlsplit(option(arguments, "web.external-url")).path
    host = "127.0.0.1" if host in ("", "0.0.0.0", "[::]") else host.strip("[]")
    return host, int(port or DEFAULT_PORTS[program_of(arguments)]), f"/{prefix.strip('/')}".rstrip("/")


def ask_monitor(check: bool, pid: int, path: str, method: str = "GET") -> dict[str, Any]:
    """Return the body of a successful answer of a server's API; raises RuntimeError."""
    require_own_host()
    with _reaching(pid) as arguments, _inside(pid, "net"):
        host, port, prefix = api_of(arguments)
        with contextlib.closing(http.client.HTTPConnection(host, port, ANSWER_S)) as connection:
            connection.request(method, prefix + path)
            answer = connection.getresponse()
            if answer.status != 200:
                raise RuntimeError(f"its API answers with status {answer.status}")
            return {"body": answer.read(MAX_BYTES).decode(errors="replace")}


def read_monitor_files(check: bool, pid: int, paths: Sequence[str]) -> dict[str, Any]:
    """Return the path of a server's configuration, and the text of that and of other files."""
    require_own_host()
    with _reaching(pid) as arguments, _among_its_files(pid):
        name = f"{program_of(arguments)}.yml"
        default = name if Path(name).exists() else posixpath.join(DEBIAN_FOLDER, name)
        main = str(Path(option(arguments, "config.file") or default).absolute())
        texts = {}
        for path in (main, *paths):
            with Path(path).open("rb") as file:
                texts[path] = file.read(MAX_BYTES).decode(errors="replace")
    return {"main": main, "texts": texts}


def cover_monitor_files(check: bool, pid: int, texts: Mapping[str, str]) -> dict[str, Any]:
    """Mount copies with other texts over some files of a server, and let it load them. A reboot ends that."""
    require_own_host()
    with _reaching(pid), tempfile.TemporaryDirectory(dir="/run") as folder, contextlib.ExitStack() as undo:
        for number, (path, text) in enumerate(texts.items()):
            with _among_its_files(pid):
                original = Path(path).stat()
            copy = Path(folder, str(number))
            copy.write_text(text, encoding="utf-8")
            os.chown(copy, original.st_uid, original.st_gid)
            copy.chmod(original.st_mode)
            # Only a detached mount can pass into another namespace.
            mount = _checked(_LIBC.syscall(OPEN_TREE, AT_FDCWD, bytes(copy), OPEN_TREE_CLONE))
            with _among_its_files(pid):
                flags = FROM_DESCRIPTOR | FOLLOW_TARGET
                _checked(_LIBC.syscall(MOVE_MOUNT, mount, b"", AT_FDCWD, os.fsencode(path), flags))
            undo.callback(_uncover, pid, path)
        os.kill(pid, signal.SIGHUP)
        undo.pop_all()
    return {}


def uncover_monitor_files(check: bool, pid: int, paths: Sequence[str]) -> dict[str, Any]:
    """Let a server load its own files again."""
    require_own_host()
    with _reaching(pid):
        for path in paths:
            _uncover(pid, path)
        os.kill(pid, signal.SIGHUP)
    return {}


def _uncover(pid: int, path: str) -> None:
    with _among_its_files(pid):
        _checked(_LIBC.umount2(os.fsencode(path), MNT_DETACH))


@contextlib.contextmanager
def _reaching(pid: int) -> Iterator[list[str]]:
    """Yield the command line of a Prometheus or an Alertmanager; any failure becomes a RuntimeError."""
    arguments = arguments_of(pid)
    if program_of(arguments) not in DEFAULT_PORTS:
        raise RuntimeError("its process has ended")
    try:
        yield arguments
    except (OSError, http.client.HTTPException) as error:
        raise RuntimeError(
            getattr(error, "strerror", "") or "its API does not answer in plain HTTP"
        ) from None


@contextlib.contextmanager
def _inside(pid: int, kind: str) -> Iterator[None]:
    with (PROC / "self/ns" / kind).open("rb") as own, (PROC / str(pid) / "ns" / kind).open("rb") as other:
        _checked(_LIBC.setns(other.fileno(), 0))
        try:
            yield
        finally:
            _checked(_LIBC.setns(own.fileno(), 0))


@contextlib.contextmanager
def _among_its_files(pid: int) -> Iterator[None]:
    folder = os.open(PROC / str(pid) / "cwd", os.O_RDONLY)
    with _inside(pid, "mnt"):
        os.fchdir(folder)
        os.close(folder)
        yield


def _checked(result: int) -> int:
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result
