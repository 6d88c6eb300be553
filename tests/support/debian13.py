# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files of a Debian 13 host with the testbed installed, and commands that run in them at full speed.

Its package sources are this machine's, written as on Debian's cloud images: `mirror+file:`.
"""

from __future__ import annotations

import hashlib
import importlib.util
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml
from cloud_image import run

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path("/var/cache/foundation-testbed-debian13")
SUITE = "trixie"
PYTHON = "/opt/python/bin/python3"
"""A copy of this machine's Python, as Debian's own is too old for the testbed."""
PROJECT, VENV = "/root/testbed", "/root/venv"
WHEELS = "/opt/wheels"
"""The packages that pip would download."""
# What an ordinary installation has. The packages of a hypervisor are added to these.
PACKAGES = (
    "apparmor",
    "ca-certificates",
    "dbus",
    "debian-archive-keyring",
    "docker.io",
    "libpam-systemd",
    "linux-image-cloud-amd64",
    "nftables",
    "openssh-server",
    "python3-apt",
    "sudo",
    "systemd-sysv",
    "udev",
)
ENVIRONMENT = f"export HOME=/root LANG=C.UTF-8 PATH={VENV}/bin:/usr/sbin:/usr/bin; cd {PROJECT}"
SOURCE = """Types: deb
URIs: mirror+file:///etc/apt/mirrors/{name}.list
Suites: {suite}
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
"""
# Unlike chroot, pivot_root gives systemd-nspawn a root that it can leave.
ENTER = """
mount --bind "$0" "$0"
cd "$0"
mount -t proc proc proc
mount -t sysfs sysfs sys
mount --rbind /sys/fs/cgroup sys/fs/cgroup
mount --rbind /dev dev
mount -t tmpfs tmpfs run
pivot_root . mnt
umount --lazy /mnt
env -i bash -ec "$1"
"""


def install(root: Path) -> None:
    """Create the host's files in the new folder `root`, with the project as it is now."""
    run("cp", "-a", str(_cached()), str(root))
    files = run("git", "ls-files", "--cached", "--others", "--exclude-standard", cwd=ROOT).splitlines()
    project = root / PROJECT.lstrip("/")
    for name in files:
        if (ROOT / name).is_symlink() or (ROOT / name).is_file():
            (project / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, project / name, follow_symlinks=False)
    libvirt = importlib.util.find_spec("ansible_collections.community.libvirt")
    assert libvirt and libvirt.submodule_search_locations, "community.libvirt is missing; run: bin/setup vm"
    (folder,) = libvirt.submodule_search_locations
    shutil.copytree(folder, root / "root/.ansible/collections/ansible_collections/community/libvirt")
    shutil.copy("/etc/resolv.conf", root / "etc/resolv.conf")
    inside(root, "systemd-machine-id-setup; python -m compileall -q plugins")


def inside(root: Path, script: str, network: bool = False) -> str:
    """Run a shell script in the project's folder below `root`, and return its output.

    Its processes and mounts end with it. With `network` it uses this machine's, otherwise an empty one.
    """
    spaces = ["--mount", "--pid", "--kill-child", *([] if network else ["--net"])]
    done = subprocess.run(
        ["unshare", *spaces, "sh", "-ec", ENTER, str(root), f"{ENVIRONMENT}; {script}"],
        text=True,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-4000:]
    return done.stdout


def _cached() -> Path:
    """Return the host's files without the project; build them if they are not cached."""
    hypervisor = yaml.safe_load((ROOT / "roles/lab_vm/defaults/main.yml").read_text(encoding="utf-8"))
    packages = sorted({*PACKAGES, *hypervisor["lab_vm_packages"]})
    pins = [(ROOT / "requirements" / name).read_bytes() for name in ("run.txt", "constraints.txt")]
    recipe = f"{SUITE}{packages}{SOURCE}{_mirrors()}{pins}"
    target = CACHE / hashlib.sha256(recipe.encode()).hexdigest()[:16]
    if not target.exists():
        building = target.with_suffix(".building")
        shutil.rmtree(building, ignore_errors=True)
        building.mkdir(parents=True)
        _bootstrap(building, packages)
        _install_python_packages(building)
        building.rename(target)
    return target


def _mirrors() -> dict[str, tuple[str, str]]:
    """Return the address and suite of this machine's Debian mirrors, by the name of their list."""
    targets = run("apt-get", "indextargets", "--format", "$(LABEL)\t$(REPO_URI)", "Origin: Debian")
    by_label = dict(line.split("\t") for line in targets.splitlines())
    return {
        "debian": (by_label["Debian"], SUITE),
        "debian-security": (by_label["Debian-Security"], f"{SUITE}-security"),
    }


def _bootstrap(root: Path, packages: list[str]) -> None:
    """Install Debian, and write its package sources as a cloud image has them."""
    with tempfile.NamedTemporaryFile("w", suffix=".conf") as options:
        options.write(run("apt-config", "dump", "Acquire"))
        options.flush()
        run(
            *("mmdebstrap", "--quiet", "--variant=minbase", "--mode=root", f"--aptopt={options.name}"),
            *(f"--include={','.join(packages)}", SUITE, str(root)),
            *(f"deb {address} {suite} main" for address, suite in _mirrors().values()),
        )
    apt, sources = root / "etc/apt", []
    (apt / "mirrors").mkdir()
    for name, (address, suite) in _mirrors().items():
        (apt / f"mirrors/{name}.list").write_text(f"{address}\n", encoding="utf-8")
        sources.append(SOURCE.format(name=name, suite=suite))
    for old in (apt / "sources.list.d").iterdir():
        old.unlink()
    (apt / "sources.list").write_text("# See /etc/apt/sources.list.d/debian.sources\n", encoding="utf-8")
    (apt / "sources.list.d/debian.sources").write_text("\n".join(sources), encoding="utf-8")


def _install_python_packages(root: Path) -> None:
    """Download the pinned packages with this machine's pip, and install them for a copy of its Python."""
    shutil.copytree(sys.base_prefix, root / Path(PYTHON).parents[1].relative_to("/"), symlinks=True)
    wheels = root / WHEELS.lstrip("/")
    run(
        *(sys.executable, "-m", "pip", "download", "-qq", f"--dest={wheels}", "--only-binary=:all:"),
        *("-r", "run.txt", "-c", "constraints.txt"),
        cwd=ROOT / "requirements",
    )
    (root / PROJECT.lstrip("/")).mkdir()
    inside(root, f"{PYTHON} -m venv {VENV}; {VENV}/bin/pip install -qq --no-index {WHEELS}/*")
