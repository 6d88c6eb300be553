# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Root file systems for nodes: a base made by mmdebstrap, layers of packages on top, cached by recipe."""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import shutil
import tempfile
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Optional, TypedDict

from ..linux.files import lock_file
from ..linux.tools import missing_packages
from ..shortfall import joined, package_shortfalls
from . import apt_settings, apt_sources, nspawn_remains
from .command import LabError, run
from .image_layer import UNITS, Layer
from .privileges import privilege_shortfalls
from .root_files import path_below, vacate_below, write_below

# Increase this when the steps below change the resulting file system.
RECIPE_VERSION = 5

SUITE = "bookworm"
TOOLS = {
    apt_sources.KEYRING: "debian-archive-keyring",
    "mkfs.ext4": "e2fsprogs",
    "ip": "iproute2",
    "mmdebstrap": "mmdebstrap",
    "ssh-keygen": "openssh-client",
    "systemd-nspawn": "systemd-container",
}
DEBS = "/var/cache/apt/archives/local"
BASE_PACKAGES = (
    "ca-certificates",
    "dbus",
    "iproute2",
    "iputils-ping",
    "kmod",
    "nftables",
    "openssh-server",
    "procps",
    "python3",
    "python3-apt",
    "stress-ng",
    "systemd",
    "systemd-sysv",
)

RESOLVER_UNIT = "systemd-resolved.service"
# A node must not access the network on its own, and no system under test needs these units.
MASKED_TIMERS = (
    "apt-daily.timer",
    "apt-daily-upgrade.timer",
    "dpkg-db-backup.timer",
    "e2scrub_all.timer",
    "fstrim.timer",
)
MASKED_UNITS = (
    *MASKED_TIMERS,
    RESOLVER_UNIT,
    "getty.target",
    "console-getty.service",
    "systemd-networkd-wait-online.service",
)

_SSHD = (
    "UseDNS no\nPasswordAuthentication no\nHostKey /etc/ssh/ssh_host_ed25519_key\n"
    "MaxSessions 100\nMaxStartups 100\n"
)
_JOURNALD = "[Journal]\nStorage=persistent\nRateLimitIntervalSec=0\nSystemMaxUse=200M\n"
# Configuration files of every node, by path.
NODE_FILES = {
    "etc/ssh/sshd_config.d/testbed.conf": _SSHD,
    "etc/systemd/journald.conf.d/testbed.conf": _JOURNALD,
}


class _Packages(TypedDict):
    version: int
    suite: str
    packages: list[str]
    below: str


class Recipe(_Packages, total=False):
    """Everything that determines an image's content; `files` has the source, mode and checksum of each.

    Only the packages in `enabling` keep the services that they enable. `steps` is the version of the steps
    that complete a user's image.
    """

    sources: list[str]
    files: dict[str, list[str]]
    enabling: list[str]
    steps: int


def recipe(packages: Sequence[str], below: str = "", suite: str = SUITE) -> Recipe:
    """Return the recipe of a base image, or of a layer on the base with the hash `below`."""
    return {"version": RECIPE_VERSION, "suite": suite, "packages": sorted(set(packages)), "below": below}


def recipes(packages: Sequence[str], image: Mapping[str, Any], is_server: bool = False) -> list[Recipe]:
    """Return a node's base, and its layer if it needs one; `image` is as in cluster.yml. Raises OSError."""
    base = recipe(BASE_PACKAGES, suite=image.get("release", SUITE))
    layer = layer_recipe(base, packages, image, is_server)
    return [base, layer] if layer["packages"] or "files" in layer else [base]


def layer_recipe(base: Recipe, packages: Sequence[str], image: Mapping[str, Any], is_server: bool) -> Recipe:
    """Return the layer with the testbed's packages and the user's; raises OSError.

    On a twin's server, the user's packages enable their services, as playbooks rely on that.
    """
    debs = {f"{DEBS}/{number}.deb": path for number, path in enumerate(image.get("debs", ()))}
    pinned = {_without_version(package): package for package in (*packages, *image.get("packages", ()))}
    layer = recipe([*pinned.values(), *debs], recipe_hash(base), base["suite"])
    if image.get("sources"):
        layer["sources"] = list(image["sources"])
    if files := {**image.get("files", {}), **debs}:
        layer["files"] = {to: file_source(Path(path)) for to, path in files.items()}
    of_testbed = set(map(_without_version, packages))
    of_user = [package for name, package in pinned.items() if name not in of_testbed]
    if is_server and (of_user or debs):
        layer["enabling"] = sorted([*of_user, *debs])
    return layer


def _without_version(package: str) -> str:
    return re.split("[=/]", package)[0]


def file_source(path: Path) -> list[str]:
    """Return the path, mode and checksum of a local file that goes into an image; raises OSError."""
    mode = "755" if path.stat().st_mode & 0o100 else "644"
    return [str(path), mode, hashlib.sha256(path.read_bytes()).hexdigest()]


def recipe_hash(wanted: Recipe) -> str:
    """Return the name of an image in the cache."""
    return hashlib.sha256(json.dumps(wanted, sort_keys=True).encode()).hexdigest()[:16]


def require_tools(tools: Mapping[str, str] = TOOLS) -> None:
    """Raise LabError with what to type if this machine or this user cannot build a lab."""
    if shortfalls := [*privilege_shortfalls(), *package_shortfalls(missing_packages(tools))]:
        raise LabError(joined(shortfalls))


class ImageStore:
    """The cache of root file systems, `<state_dir>/images/<hash>`."""

    def __init__(self, state_dir: Path, work_dir: Path):
        self.folder = state_dir / "images"
        self.work_dir = work_dir

    def path(self, wanted: Recipe) -> Path:
        """Return the path of a recipe's image, whether it exists or not."""
        return self.folder / recipe_hash(wanted)

    def missing(self, wanted: Recipe) -> bool:
        """Return whether the image still has to be built."""
        return not self.path(wanted).is_dir()

    def ensure(self, wanted: Recipe, build: Optional[Callable[[Path], None]] = None) -> bool:
        """Build the image if it is missing; returns whether it was built. Raises LabError.

        `build` fills the image's empty folder. Without it, the image is made from Debian's archive.
        """
        with lock_file(self.folder / "lock"):
            if not self.missing(wanted):
                return False
            self._remove_remains()
            target = self.path(wanted)
            building = target.with_suffix(".building")
            building.mkdir()
            try:
                if build:
                    build(building)
                elif wanted["below"]:
                    self._build_layer(building, wanted)
                else:
                    self._build_base(building, wanted)
                building.rename(target)
            finally:
                if building.exists():
                    shutil.rmtree(building)
            return True

    def _remove_remains(self) -> None:
        """Remove what a killed build left behind."""
        for path in [*self.folder.glob("*.building"), *self.folder.glob("*.mnt")]:
            with contextlib.suppress(LabError):
                run(["umount", "--recursive", str(path)])
            nspawn_remains.remove_socket_folder(path.name)  # nspawn names a machine after its root
            shutil.rmtree(path)

    def _build_base(self, target: Path, wanted: Recipe) -> None:
        settings = apt_settings.of_this_machine()
        with tempfile.NamedTemporaryFile("w", suffix=".conf", dir=self.work_dir) as options:
            options.write(settings)
            options.flush()
            run(
                [
                    "mmdebstrap",
                    "--quiet",
                    "--variant=minbase",
                    "--mode=root",
                    "--skip=cleanup/apt/lists",
                    *apt_sources.keyring_options(),
                    f"--aptopt={options.name}",
                    f"--include={','.join(wanted['packages'])}",
                    wanted["suite"],
                    str(target),
                    *apt_sources.write_sources(wanted["suite"], self.work_dir),
                ],
                timeout_s=1800,
            )
        apt_settings.keep_as_defaults(target, settings)
        apt_sources.copy_mirror_lists(wanted["suite"], target)
        customise(target)
        run(["systemctl", f"--root={target}", "enable", "systemd-networkd.service", "ssh.service"])

    def _build_layer(self, target: Path, wanted: Recipe) -> None:
        with apt_settings.machines_network(self.work_dir) as options:
            layer = Layer(target, [self.folder / wanted["below"]], options)
            with layer.mounted() as root:
                apt_sources.copy_mirror_lists(wanted["suite"], root)  # a cached base may lack them
                layer.add_sources(wanted.get("sources", ()), wanted.get("files", {}))
                layer.apt_get("update")  # the base may be older than the mirror's packages
            layer.install_all(wanted["packages"], wanted.get("enabling", ()), wanted.get("files", {}))


def customise(root: Path, masked_units: Sequence[str] = MASKED_UNITS) -> None:
    """Configure the base of any node: mask unneeded units, and remove the identity; raises LabError."""
    for path, text in NODE_FILES.items():
        write_below(root, path, text)
    for key in path_below(root, "etc/ssh").glob("ssh_host_*"):
        key.unlink()
    path_below(root, UNITS).mkdir(parents=True, exist_ok=True)
    for unit in masked_units:
        vacate_below(root, f"{UNITS}/{unit}").symlink_to("/dev/null")
    for name in ("etc/machine-id", "etc/hostname"):
        write_below(root, name, "")
    vacate_below(root, "var/lib/dbus/machine-id")  # systemd would take the id from there
    vacate_below(root, "etc/resolv.conf")
