# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A network in which an image's programs reach only a twin's proxy, while the image is completed."""

from __future__ import annotations

import contextlib
import os
import socket
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import BinaryIO

from ....module_utils.lab.command import run
from ....module_utils.lab.image_layer import CONFINED
from ....module_utils.lab.site_network import router_commands
from ....module_utils.lab.site_node import OUTSIDE_ADDRESS
from ..authorities import BUNDLE_VARIABLES
from ..proxy import Proxy
from ..serving import serving

# /run is in memory, so that no layer gets these files.
BUNDLE = "/run/authorities.crt"
APT_SETTINGS = "/run/apt.conf"


@contextlib.contextmanager
def closed_network(proxy: Proxy, names: Iterable[str], bundle: str) -> Iterator[list[str]]:
    """Yield the options of systemd-nspawn for a network in which `names` lead to the proxy.

    Programs trust the authorities in the `bundle`. The network ends with this process.
    Raises LabError or OSError.
    """
    with ThreadPoolExecutor(1) as thread:  # only that thread changes its namespace
        namespace, servers = thread.submit(_create, proxy.rules.ports).result()
    with namespace, serving(dict.fromkeys(servers, proxy.handle)), tempfile.TemporaryDirectory() as folder:
        lines = ["127.0.0.1 localhost", *(f"{OUTSIDE_ADDRESS} {name}" for name in dict.fromkeys(names))]
        files = {
            "/etc/hosts": "".join(f"{line}\n" for line in lines),
            BUNDLE: bundle,
            APT_SETTINGS: f'Acquire::https::CaInfo "{BUNDLE}";\n',
        }
        options = [*CONFINED, f"--network-namespace-path=/proc/{os.getpid()}/fd/{namespace.fileno()}"]
        for inside, text in files.items():
            file = Path(folder, Path(inside).name)
            file.write_text(text, encoding="utf-8")
            file.chmod(0o644)
            options.append(f"--bind-ro={file}:{inside}")
        variables = {"APT_CONFIG": APT_SETTINGS, **dict.fromkeys(BUNDLE_VARIABLES, BUNDLE)}
        yield [*options, *(f"--setenv={name}={value}" for name, value in variables.items())]


def _create(ports: Sequence[int]) -> tuple[BinaryIO, list[socket.socket]]:
    try:
        os.unshare(os.CLONE_NEWNET)
    except OSError as error:
        raise OSError(error.errno, "a network namespace cannot be created") from None
    run(["ip", "-batch", "-"], stdin="".join(f"{command}\n" for command in router_commands([])))
    servers = [socket.create_server(("0.0.0.0", port)) for port in ports]
    return Path("/proc/thread-self/ns/net").open("rb"), servers
