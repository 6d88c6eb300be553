# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a command of the controller inside a twin's seal.

The command has the site's network and no other, its own processes and an empty /run. It sees the controller's
files through an overlay that goes with the lab. `entering.py` builds that from inside.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ...module_utils.lab.site_network import SiteNetwork
from ...module_utils.linux.files import lock_file
from ..cluster.site import Site
from ..users_ansible.output import follow_output, never
from . import entering
from .authorities import BUNDLE_VARIABLES, SYSTEM_BUNDLE, Authorities, bundle_with

MAX_FILE_CHARACTERS = 2**27
# These lead to the controller's services or proxies. The seal has closed them, so they would only mislead.
OUTSIDE_VARIABLES = (
    "SSH_AUTH_SOCK", "SSH_AGENT_PID", "GPG_AGENT_INFO", "DBUS_SESSION_BUS_ADDRESS", "XDG_RUNTIME_DIR",
    "DISPLAY", "WAYLAND_DISPLAY", "DOCKER_HOST", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "FTP_PROXY",
)  # fmt: skip


@dataclass
class Seal:
    """The seal of one lab, while it is open for commands.

    The controller and the command share one folder, which the command sees as `entering.INSIDE`. Its files
    can also replace files of the controller. Nothing else passes the seal but the command's output.
    """

    lab: LabPaths
    shared: Path
    _replaced: dict[str, str] = field(default_factory=dict)
    _variables: dict[str, str] = field(default_factory=dict)

    def add_file(self, name: str, text: str) -> Path:
        """Write a private file into the shared folder, and return its path inside the seal."""
        path = self.shared / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(0o600)
        path.write_text(text, encoding="utf-8")
        return entering.INSIDE / name

    def replace_file(self, path: str | Path, text: str, mode: int = 0o644) -> None:
        """Give a file of the controller another text inside the seal; the file need not exist."""
        name = f"replaced/{len(self._replaced)}"
        self.add_file(name, text)
        (self.shared / name).chmod(mode)
        self._replaced[str(path)] = name

    def trust(self, certificates: Sequence[str]) -> None:
        """Let the commands in the seal trust further authorities. This machine's own list stays as it is."""
        bundle = bundle_with(certificates)
        inside = self.add_file("authorities.pem", bundle)
        (self.shared / inside.name).chmod(0o644)
        self._variables |= dict.fromkeys(BUNDLE_VARIABLES, str(inside))
        if SYSTEM_BUNDLE.exists():  # for a task that loses its variables, as with `become`
            self.replace_file(SYSTEM_BUNDLE, bundle)

    def read_file(self, name: str) -> str:
        """Return the start of a file that the command has written into the shared folder, if it has."""
        path = self.shared / name
        if path.is_symlink() or not path.is_file():
            return ""
        with path.open(encoding="utf-8", errors="replace") as file:
            return file.read(MAX_FILE_CHARACTERS)

    def listen(self, address: str, port: int) -> socket.socket:
        """Return a server socket on the site's network, for a thread outside the seal; raises OSError."""
        return socket_in_site(self.lab, lambda: socket.create_server((address, port), backlog=128))

    def run(
        self,
        command: Sequence[str],
        folder: Path,
        environment: Mapping[str, str],
        show: Callable[[str], None],
        must_stop: Callable[[], bool] = never,
        watch: int | None = None,
    ) -> int:
        """Run a command, `show` each line of its output, and return its exit status; raises LabError.

        The command and all that it starts die with this process, or as soon as it `must_stop`. What it opens
        is reported to the descriptor of a `ReadWatch`.
        """
        request = {
            "command": list(command),
            "folder": str(folder),
            "environment": {
                name: value
                for name, value in {**environment, **self._variables}.items()
                if name.upper() not in OUTSIDE_VARIABLES
            },
            "layers": str(self.lab.home / "seal"),
            "hidden": [str(self.lab.state_dir.resolve())],
            "shared": str(self.shared),
            "replaced": self._replaced,
            "setpriv": shutil.which("setpriv"),
            "watch": watch,
        }
        self.add_file("request.json", json.dumps(request))
        namespaces = [
            "unshare",
            "--mount",
            "--pid",
            "--ipc",
            "--uts",
            "--fork",
            "--kill-child",
            "--mount-proc",
        ]
        with subprocess.Popen(
            [
                *("setpriv", "--pdeathsig=KILL", *SiteNetwork(self.lab).inside, *namespaces),
                *(sys.executable, "-I", entering.__file__, str(self.shared / "request.json")),
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            pass_fds=[] if watch is None else [watch],
        ) as child:
            try:
                line = follow_output(child, show, must_stop)
            finally:
                child.kill()
        if child.returncode == entering.FAILED:
            raise LabError(line)
        return child.returncode


def socket_in_site(lab: LabPaths, create: Callable[[], socket.socket]) -> socket.socket:
    """Return the socket that a function creates on the site's network; raises OSError."""

    def in_site() -> socket.socket:
        with lab.site_namespace.open("rb") as namespace:
            try:
                os.setns(namespace, os.CLONE_NEWNET)
            except OSError as error:
                raise OSError(error.errno, "the site's network cannot be entered") from None
        return create()

    with ThreadPoolExecutor(1) as thread:  # only that thread changes its namespace
        return thread.submit(in_site).result()


@contextlib.contextmanager
def open_seal(lab: LabPaths, site: Site) -> Iterator[Seal]:
    """Yield a lab's seal, as soon as no other process uses it; raises LabError."""
    if not SiteNetwork(lab).exists():
        raise LabError(f"the twin {lab.testbed_id} is not up; run `testbed up`")
    lab.secrets.parent.mkdir(0o700, exist_ok=True)
    lab.secrets.mkdir(0o700, exist_ok=True)
    with (
        lock_file(lab.home / "seal.lock"),
        tempfile.TemporaryDirectory(prefix="seal-", dir=lab.secrets) as shared,
    ):
        Path(shared).chmod(0o711)  # a task may become another user
        seal = Seal(lab, Path(shared))
        host_lines = ["127.0.0.1 localhost", f"127.0.1.1 {socket.gethostname()}", *site.host_lines()]
        seal.replace_file("/etc/hosts", "".join(f"{line}\n" for line in host_lines))
        seal.replace_file("/etc/resolv.conf", f"nameserver {site.nameserver}\n")
        if certificates := Authorities(lab).trusted():
            seal.trust(certificates)
        yield seal
