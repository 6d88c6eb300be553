# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find AppArmor profiles of this machine that attach to an image's programs, as they go by path alone."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

from ...module_utils.oci.root import resolve

PROFILES = Path("/sys/kernel/security/apparmor/policy/profiles")


def profile_warnings(root: Path, profiles: Path = PROFILES) -> Iterator[str]:
    """Yield a warning for each enforced profile of a server that an unpacked image has."""
    for folder in sorted(profiles.glob("*")):
        with contextlib.suppress(OSError, RuntimeError):
            name, mode, path = (
                (folder / each).read_text("utf-8").strip() for each in ("name", "mode", "attach")
            )
            path = path if path.startswith("/") else name
            if mode == "enforce" and re.match(r"(/usr)?/sbin/", path) and resolve(path, root).is_file():
                yield (
                    f"this machine's AppArmor profile {name} also confines {path} of an image; if that "
                    "cannot read its files, run: apparmor_parser --remove /etc/apparmor.d/FILE"
                )
