# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Debian's kernel and the initrd, for machines that boot without a boot loader."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from ..lab.command import LabError, run


def fetch(package: str, cache: Path) -> Path:
    """Download the newest kernel that `package` depends on, and a static busybox; returns the folder.

    Raises LabError.
    """
    folder = cache / _newest(package)
    if not folder.exists():
        building = folder.with_suffix(".building")
        shutil.rmtree(building, ignore_errors=True)
        building.mkdir(parents=True)
        with tempfile.TemporaryDirectory() as packages:
            # apt warns that its own user cannot write there, which is harmless
            run(["sh", "-c", 'cd "$0" && apt-get download -qq "$@"', packages, folder.name, "busybox-static"])
            for file in Path(packages).glob("*.deb"):
                run(["dpkg-deb", "--extract", str(file), str(building)])
        link_usr(building)
        run([str(building / "bin/busybox"), "depmod", "-b", str(building), release(building)])
        building.rename(folder)
    return folder


def link_usr(folder: Path) -> None:
    """Give unpacked packages `bin` and `lib`; those of Debian 13 have everything below `usr`.

    Raises LabError if busybox or the modules are in neither place.
    """
    for needed in (Path("bin/busybox"), Path("lib/modules")):
        if not (folder / needed.parent).exists():
            (folder / needed.parent).symlink_to("usr" / needed.parent)
        if not (folder / needed).exists():
            raise LabError(f"the packages of the kernel and busybox have neither /{needed} nor /usr/{needed}")


def _newest(package: str) -> str:
    for refresh in (False, True):
        if refresh:
            run(["apt-get", "update", "-qq"])
        for line in run(["apt-cache", "depends", package]).splitlines():
            if "Depends: linux-image-" in line:
                return line.split()[-1]
    raise LabError(f"this machine's package sources have no {package}")


def release(kernel: Path) -> str:
    """Return the kernel's release, as `uname -r` prints it."""
    return next((kernel / "lib/modules").iterdir()).name


def vmlinuz(kernel: Path) -> Path:
    """Return the path of the kernel image."""
    (path,) = (kernel / "boot").glob("vmlinuz-*")
    return path


def in_order(dependencies: str, wanted: Sequence[str]) -> list[str]:
    """Return the module files in the text of modules.dep, each after its dependencies.

    A wanted module that is not listed is built into the kernel. Pure.
    """
    needs = {
        file: below.split() for file, below in (line.split(":", 1) for line in dependencies.splitlines())
    }
    files = {Path(file).name.split(".")[0].replace("-", "_"): file for file in needs}
    order: dict[str, None] = {}

    def add(file: str) -> None:
        for below in reversed(needs[file]):
            add(below)
        order[file] = None

    for name in wanted:
        if name in files:
            add(files[name])
    return list(order)


def lay_out(kernel: Path, top: Path, init: str, wanted: Sequence[str]) -> None:
    """Write the initrd's files: the shell script `init`, busybox, and modules in the order to load them."""
    for name in ("bin", "modules", "dev", "proc", "sys", "new"):
        (top / name).mkdir(parents=True)
    shutil.copy2(kernel / "bin/busybox", top / "bin")
    (top / "init").write_text(init, encoding="utf-8")
    (top / "init").chmod(0o755)
    modules = kernel / "lib/modules" / release(kernel)
    early = in_order((modules / "modules.dep").read_text(encoding="utf-8"), wanted)
    for number, file in enumerate(early):
        shutil.copy(modules / file, top / "modules" / f"{number:03}-{Path(file).name}")


def pack(kernel: Path, top: Path, packed: Path) -> None:
    """Pack a folder into a cpio archive, as the kernel expects an initrd."""
    names = "\n".join(str(path.relative_to(top)) for path in sorted(top.rglob("*")))
    with packed.open("wb") as file:
        done = subprocess.run(
            [str(kernel / "bin/busybox"), "cpio", "-o", "-H", "newc"],
            cwd=top,
            input=names.encode(),
            stdout=file,
            stderr=subprocess.PIPE,
            check=False,
        )
    if done.returncode != 0:
        raise LabError(f"cpio: exit status {done.returncode}: {done.stderr.decode(errors='replace')[-500:]}")
