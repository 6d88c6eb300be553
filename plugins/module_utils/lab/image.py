# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Root file systems for nodes: a base made by mmdebstrap, layers of packages on top, cached by recipe."""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import json
import re
import shutil
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, TypedDict

from ..linux.tools import missing_packages
from ..shortfall import joined, package_shortfalls
from . import apt_sources, nspawn_remains
from .command import LabError, run
from .privileges import privilege_shortfalls

# Increase this when the steps below change the resulting file system.
RECIPE_VERSION = 3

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

# A node must not access the network on its own, and no system under test needs these units.
MASKED_UNITS = (
    "apt-daily.timer",
    "apt-daily-upgrade.timer",
    "dpkg-db-backup.timer",
    "e2scrub_all.timer",
    "fstrim.timer",
    "systemd-resolved.service",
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
_NO_START = "#!/bin/sh\nexit 101\n"


class _Packages(TypedDict):
    version: int
    suite: str
    packages: list[str]
    below: str


class Recipe(_Packages, total=False):
    """Everything that determines an image's content; `files` has the source, mode and checksum of each."""

    sources: list[str]
    files: dict[str, list[str]]


def recipe(packages: Sequence[str], below: str = "", suite: str = SUITE) -> Recipe:
    """Return the recipe of a base image, or of a layer on the base with the hash `below`."""
    return {"version": RECIPE_VERSION, "suite": suite, "packages": sorted(set(packages)), "below": below}


def recipes(packages: Sequence[str], image: Mapping[str, Any]) -> list[Recipe]:
    """Return a node's base, and its layer if it needs one; `image` is as in cluster.yml. Raises OSError."""
    base = recipe(BASE_PACKAGES, suite=image.get("release", SUITE))
    debs = {f"{DEBS}/{number}.deb": path for number, path in enumerate(image.get("debs", ()))}
    pinned = {re.split("[=/]", package)[0]: package for package in (*packages, *image.get("packages", ()))}
    layer = recipe([*pinned.values(), *debs], recipe_hash(base), base["suite"])
    if image.get("sources"):
        layer["sources"] = list(image["sources"])
    if files := {**image.get("files", {}), **debs}:
        layer["files"] = {to: file_source(Path(path)) for to, path in files.items()}
    return [base, layer] if layer["packages"] or files else [base]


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

    def ensure(self, wanted: Recipe) -> bool:
        """Build the image if it is missing; returns whether it was built. Raises LabError."""
        with self._locked():
            if not self.missing(wanted):
                return False
            self._remove_remains()
            target = self.path(wanted)
            building = target.with_suffix(".building")
            building.mkdir()
            try:
                if wanted["below"]:
                    self._build_layer(building, self.folder / wanted["below"], wanted)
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

    @contextlib.contextmanager
    def _locked(self) -> Iterator[None]:
        self.folder.mkdir(parents=True, exist_ok=True)
        with (self.folder / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            yield

    def _build_base(self, target: Path, wanted: Recipe) -> None:
        with tempfile.NamedTemporaryFile("w", suffix=".conf", dir=self.work_dir) as options:
            options.write(run(["apt-config", "dump", "Acquire"]))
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
        apt_sources.copy_mirror_lists(wanted["suite"], target)
        _customise(target)

    def _build_layer(self, target: Path, base: Path, wanted: Recipe) -> None:
        mount_point = target.with_suffix(".mnt")
        work = target.with_suffix(".work.building")
        for folder in (mount_point, work):
            folder.mkdir()
        try:
            run(
                [
                    "mount",
                    "-t",
                    "overlay",
                    "overlay",
                    "-o",
                    f"lowerdir={base},upperdir={target},workdir={work}",
                    str(mount_point),
                ]
            )
            try:
                _install(mount_point, wanted)
            finally:
                run(["umount", str(mount_point)])
            _disable_services(target)
        finally:
            mount_point.rmdir()
            shutil.rmtree(work)


def _disable_services(layer: Path) -> None:
    """Disable a layer's services, so that a new node starts none; roles enable what they have configured.

    Aliases are removed too: with one, systemd reports a unit as enabled, and no role would enable it again.
    """
    units = layer / "etc/systemd/system"
    for link in [*units.glob("*.wants/*"), *units.glob("*.service")]:
        if link.is_symlink() and str(link.readlink()) != "/dev/null":
            link.unlink()


def _install(root: Path, wanted: Recipe) -> None:
    """Install files and packages over the hypervisor's network, without starting any services."""
    inside = [
        "systemd-nspawn", "--quiet", "-D", str(root), "--register=no", "--keep-unit", "--pipe",
        "--resolv-conf=bind-host", "--setenv=DEBIAN_FRONTEND=noninteractive", "--as-pid2",
    ]  # fmt: skip

    def copy_files() -> None:
        """Copy from inside, where links cannot lead out of the image."""
        for to, (path, mode, _checksum) in wanted.get("files", {}).items():
            run([*inside, f"--bind-ro={path}:/tmp/file", "install", "-DT", f"--mode={mode}", "/tmp/file", to])

    policy = root / "usr/sbin/policy-rc.d"
    _write(policy, _NO_START, 0o755)
    _write(
        root / "etc/apt/sources.list.d/testbed.list",
        "".join(f"{line}\n" for line in wanted.get("sources", ())),
    )
    apt_sources.copy_mirror_lists(wanted["suite"], root)  # a cached base may lack them
    copy_files()  # keys of sources, and .deb files
    run([*inside, "apt-get", "update", "-q"])  # the base may be older than the mirror's packages
    run(
        [
            *inside,
            "apt-get",
            "install",
            "-y",
            "-q",
            "--no-install-recommends",
            "-oDpkg::Options::=--force-confold",
            *wanted["packages"],
        ],
        timeout_s=1800,
    )
    copy_files()  # again, to replace those of packages
    policy.unlink()
    shutil.rmtree(root / "var/cache/apt/archives", ignore_errors=True)


def _customise(root: Path) -> None:
    """Configure the base: enable networkd and sshd, mask unneeded units, remove the identity."""
    for path, text in NODE_FILES.items():
        _write(root / path, text)
    for key in (root / "etc/ssh").glob("ssh_host_*"):
        key.unlink()
    for unit in MASKED_UNITS:
        link = root / "etc/systemd/system" / unit
        with contextlib.suppress(FileNotFoundError):
            link.unlink()
        link.symlink_to("/dev/null")
    for name in ("etc/machine-id", "etc/hostname"):
        _write(root / name, "")
    (root / "etc/resolv.conf").unlink(missing_ok=True)
    run(["systemctl", f"--root={root}", "enable", "systemd-networkd.service", "ssh.service"])


def _write(path: Path, text: str, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    path.chmod(mode)
