# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build one layer of an image: files and packages on top of other folders, without starting any service."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from ..paths import UNITS_OF_IMAGE
from .command import run
from .root_files import path_below, vacate_below, write_below

UNITS = "etc/systemd/system"
START_POLICY = "usr/sbin/policy-rc.d"
# No package needs these to install itself, and each is a way out of a container.
DROPPED_CAPABILITIES = "CAP_SYS_ADMIN,CAP_NET_ADMIN,CAP_MKNOD,CAP_DAC_READ_SEARCH,CAP_SYS_BOOT"
CONFINED = (f"--drop-capability={DROPPED_CAPABILITIES}", "--resolv-conf=off", "--timezone=off")
WITHOUT_NETWORK = (*CONFINED, "--private-network")
INSTALL_S = 1800

Files = Mapping[str, Sequence[str]]
"""The source, mode and checksum of each file, by its path in the image."""


class Layer:
    """The folder `target` while it is built on top of the folders `below`, the topmost first.

    Commands run inside the image, by systemd-nspawn with these `options`, and only while the layer is
    `mounted`. Every method raises LabError or OSError.
    """

    def __init__(self, target: Path, below: Sequence[Path], options: Sequence[str]):
        self.target = target
        self.root = target.with_suffix(".mnt")
        self._below = below
        self._options = options

    @contextlib.contextmanager
    def mounted(self) -> Iterator[Path]:
        """Yield the root in which the layer lies on the others."""
        work = self.target.with_suffix(".work.building")
        for folder in (self.root, work):
            folder.mkdir()
        try:
            layers = f"lowerdir={':'.join(map(str, self._below))},upperdir={self.target},workdir={work}"
            run(["mount", "-t", "overlay", "overlay", "-o", f"nodev,{layers}", str(self.root)])
            try:
                yield self.root
            finally:
                run(["umount", str(self.root)])
        finally:
            self.root.rmdir()
            shutil.rmtree(work)

    def run(self, *arguments: str, timeout_s: float = 600) -> str:
        """Run a command inside the image, and return its output; options of nspawn may come first."""
        nspawn = [
            "systemd-nspawn", "--quiet", "-D", str(self.root), "--register=no", "--keep-unit", "--pipe",
            "--setenv=DEBIAN_FRONTEND=noninteractive", "--as-pid2", *self._options,
        ]  # fmt: skip
        return run([*nspawn, *arguments], stdin="", timeout_s=timeout_s)

    def apt_get(self, *arguments: str) -> None:
        """Run apt-get inside the image."""
        self.run("apt-get", "-q", *arguments, timeout_s=INSTALL_S)

    def copy_files(self, files: Files) -> None:
        """Copy files of this machine from inside the image, where links cannot lead out of it."""
        for to, (path, mode, _checksum) in files.items():
            self.run(f"--bind-ro={path}:/tmp/file", "install", "-DT", f"--mode={mode}", "/tmp/file", to)

    def add_sources(self, sources: Sequence[str], files: Files) -> None:
        """Give apt further sources, and the `files`, which may be their keys, or packages."""
        lines = "".join(f"{line}\n" for line in sources)
        write_below(self.root, "etc/apt/sources.list.d/testbed.list", lines)
        self.copy_files(files)

    def install(self, packages: Sequence[str]) -> None:
        """Install packages, which may enable their services, but not start them."""
        write_below(self.root, START_POLICY, "#!/bin/sh\nexit 101\n", 0o755)
        self.apt_get(
            "install", "-y", "--no-install-recommends", "-oDpkg::Options::=--force-confold", *packages
        )
        vacate_below(self.root, START_POLICY)

    def install_all(self, packages: Sequence[str], enabling: Sequence[str], files: Files) -> None:
        """Finish a layer that is not mounted; only the packages in `enabling` keep their services enabled."""
        with self.mounted():
            self.install([package for package in packages if package not in enabling])
        disable_services(self.target)
        with self.mounted() as root:
            if enabling:
                self.install(packages)
                units = "".join(f"{link.name}\n" for link in _enabling_links(self.target))
                write_below(root, str(UNITS_OF_IMAGE), units)
            self.copy_files(files)  # again, to replace those of packages
            self.remove_downloads()

    def remove_downloads(self) -> None:
        """Remove the package files that apt has kept."""
        shutil.rmtree(path_below(self.root, "var/cache/apt/archives"), ignore_errors=True)


def disable_services(layer: Path) -> None:
    """Disable a layer's services, so that a new node starts none; roles enable what they have configured.

    Aliases are removed too: with one, systemd reports a unit as enabled, and no role would enable it again.
    """
    for link in _enabling_links(layer):
        link.unlink()


def _enabling_links(layer: Path) -> list[Path]:
    units = path_below(layer, UNITS)
    links = [*units.glob("*.wants/*"), *units.glob("*.service")]
    own = [link for link in links if link.is_symlink() and not link.parent.is_symlink()]
    return sorted(link for link in own if str(link.readlink()) != "/dev/null")
