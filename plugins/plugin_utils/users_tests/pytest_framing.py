# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pytest plugin that lets testinfra's checks work on hosts with login scripts or with `requiretty`."""

from __future__ import annotations

from typing import Any

from testinfra.backend.ssh import SshBackend

from ...module_utils.remote_shell import ON_TERMINAL, framed, never_started, unframed

_BYTES = "latin-1"  # one character for each byte


def pytest_configure() -> None:
    """Replace the way in which testinfra runs a command over ssh."""
    SshBackend.run = _run


def _run(backend: Any, command: str, *arguments: str, **_options: Any) -> Any:
    own = backend.quote(command, *arguments)
    remote = backend.get_command(framed(own))
    done = backend.run_ssh(remote)
    if remote.startswith("sudo ") and never_started(done.rc, done.stdout_bytes.decode(_BYTES)):
        done = backend.run_ssh(f"{ON_TERMINAL} {remote}")
    output = unframed(done.stdout_bytes.decode(_BYTES)).encode(_BYTES)
    return backend.result(done.rc, backend.encode(own), output, done.stderr_bytes)
