# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hypervisor's settings for apt's downloads, in its images.

An image keeps them as defaults, which the files of a playbook override. It never keeps a proxy: that may
have a password, may change, and would replace a site's own. So each layer is given the present one.
"""

from __future__ import annotations

import contextlib
import os
import re
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path

from .command import run
from .root_files import vacate_below, write_below

OF_MMDEBSTRAP = "etc/apt/apt.conf.d/99mmdebstrap"
DEFAULTS = "etc/apt/apt.conf.d/00foundation-testbed"
"""apt reads its files in the order of their names, and the last value counts."""
OF_LAYER = "/run/apt.conf"
"""/run is in memory, so that no layer gets this file."""
_PROXY = re.compile(r"Acquire::\w+::Proxy[ :]", re.IGNORECASE)
_PROXY_PROGRAM = re.compile(r"Acquire::\w+::Proxy-?Auto-?Detect ", re.IGNORECASE)


def of_this_machine() -> str:
    """Return the settings, one on each line; raises LabError."""
    return run(["apt-config", "dump", "Acquire"])


def without_proxies(settings: str) -> str:
    """Return the settings that an image may keep. Pure."""
    lines = settings.splitlines(keepends=True)
    return "".join(line for line in lines if not (_PROXY.match(line) or _PROXY_PROGRAM.match(line)))


def only_proxies(settings: str, environment: Mapping[str, str]) -> str:
    """Return the proxies of the environment and then apt's own, which win. Pure."""
    of_environment = [
        f'Acquire::{scheme}::Proxy "{url}";\n'
        for scheme in ("http", "https")
        if (url := environment.get(f"{scheme}_proxy"))
    ]
    # apt also lists the parent of a setting for one host, with an empty value.
    own = [line for line in settings.splitlines() if _PROXY.match(line) and not line.endswith(' "";')]
    return "".join([*of_environment, *(f"{line}\n" for line in own)])


def keep_as_defaults(base: Path, settings: str) -> None:
    """Replace the settings with which mmdebstrap has built a base; raises LabError or OSError."""
    vacate_below(base, OF_MMDEBSTRAP)
    write_below(base, DEFAULTS, without_proxies(settings))


@contextlib.contextmanager
def machines_network(work_dir: Path) -> Iterator[list[str]]:
    """Yield the options of systemd-nspawn with which a trusted image downloads as this machine does."""
    with tempfile.NamedTemporaryFile("w", suffix=".conf", dir=work_dir) as file:
        file.write(only_proxies(of_this_machine(), os.environ))
        file.flush()
        yield [
            "--resolv-conf=bind-host",
            f"--bind-ro={file.name}:{OF_LAYER}",
            f"--setenv=APT_CONFIG={OF_LAYER}",
            f"--setenv=no_proxy={os.environ.get('no_proxy', '')}",
        ]
