# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Images for a twin's hosts, built from Debian's packages to be like Docker's, Ubuntu's or Red Hat's."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import tempfile
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.lab import apt_sources
from oci_images import write_image

CACHE = Path("/var/cache/foundation-testbed-host-roots")
HABITS = r"""
printf '#!/bin/sh\nexit 101\n' > usr/sbin/policy-rc.d; chmod +x usr/sbin/policy-rc.d
echo 'path-exclude=/usr/share/doc/*' > etc/dpkg/dpkg.cfg.d/excludes
echo 'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; };' > etc/apt/apt.conf.d/docker-clean
echo 'deb http://vendor.example.org/debian bookworm main' > etc/apt/sources.list.d/vendor.list
echo 'deb https://secure.example.org/debian bookworm main' >> etc/apt/sources.list.d/vendor.list
touch .dockerenv
"""
# As on Ubuntu 26.04, whose systemd is also too new for cgroup v1.
LIKE_NEW_UBUNTU = r"""
mkdir srv/apt
printf 'Package: ubuntu-minimal\nVersion: 1\nArchitecture: all\nDepends: sudo, sudo-rs\n' > srv/apt/Packages
printf 'Filename: none.deb\nSize: 1\n' >> srv/apt/Packages
echo 'deb [trusted=yes] file:/srv/apt ./' > etc/apt/sources.list.d/ubuntu.list
"""
WITH_DNF = "systemd-sysv,dbus,openssh-server,python3,nftables,iproute2,dnf,python3-dnf,rpm,createrepo-c"
# The repository has one package, whose unit serves the folder /srv.
LIKE_RED_HAT = r"""
cat > tmp/pages.spec <<'END'
Name: pages
Version: 1
Release: 1
Summary: Serves /srv
License: GPL-3.0-or-later
BuildArch: noarch
%description
Serves /srv.
%install
mkdir -p %{buildroot}/usr/lib/systemd/system
printf '[Service]\nExecStart=python3 -m http.server -d /srv 80\nRestart=on-abort\n' > pages.service
printf '[Install]\nWantedBy=multi-user.target\n' >> pages.service
cp pages.service %{buildroot}/usr/lib/systemd/system/
%files
/usr/lib/systemd/system/pages.service
END
chroot . sh -ec 'rpmbuild --quiet -bb -D "_rpmdir /repository" /tmp/pages.spec; createrepo_c -q /repository'
mv repository "$OUT/repository"
rm -rf etc/apt etc/dpkg var/lib/apt var/lib/dpkg usr/lib/apt usr/bin/apt* usr/bin/dpkg* usr/bin/deb-*
rm -f etc/debian_version etc/systemd/system/ssh* etc/systemd/system/*.wants/ssh* lib/systemd/system/ssh.socket
sed /^Alias/d lib/systemd/system/ssh.service > lib/systemd/system/sshd.service
rm lib/systemd/system/ssh.service
sed -i -E '/^(dip|plugdev|sudo):/d' etc/group etc/gshadow
printf 'NAME="Test Linux"\nID=test\nVERSION_ID=9\n' > usr/lib/os-release
mkdir -p etc/yum.repos.d
printf '[own]\nname=own\nbaseurl=%s\ngpgcheck=0\n' "$URL" > etc/yum.repos.d/own.repo
"""


def small_debian():
    """Return an archive like that of `docker save debian:12`, with a vendor's repository that is closed."""

    def build(folder):
        _bootstrap(folder / "root.tar", "apt", HABITS)
        write_image(folder / "image.tar", [(folder / "root.tar").read_bytes()])
        (folder / "root.tar").unlink()

    return _cached(HABITS, build) / "image.tar"


def root_like_new_ubuntu():
    """Return a root archive of Debian 14, whose archive says that a server needs sudo-rs."""

    def build(folder):
        _bootstrap(folder / "root.tar", "apt", LIKE_NEW_UBUNTU, "forky")

    return _cached(LIKE_NEW_UBUNTU, build) / "root.tar"


def root_with_dnf(url):
    """Return a root archive with dnf, but neither apt nor dpkg, and the folder to serve at `url`."""

    def build(folder):
        _bootstrap(folder / "root.tar", WITH_DNF, f"OUT={folder} URL={url}\n{LIKE_RED_HAT}")

    folder = _cached(WITH_DNF + LIKE_RED_HAT + url, build)
    return folder / "root.tar", folder / "repository"


def _cached(recipe, build):
    folder = CACHE / hashlib.sha256(recipe.encode()).hexdigest()[:16]
    if not folder.exists():
        building = folder.with_suffix(".building")
        shutil.rmtree(building, ignore_errors=True)
        building.mkdir(parents=True)
        build(building)
        building.rename(folder)
    return folder


def _bootstrap(archive, packages, script, suite="bookworm"):
    """Install Debian from this machine's mirror, run a script in its root, and pack that."""
    with tempfile.TemporaryDirectory(dir=archive.parent) as work:
        root = Path(work, "root")
        options = Path(work, "apt.conf")
        options.write_bytes(subprocess.check_output(["apt-config", "dump", "Acquire"]))
        command = ["mmdebstrap", "--quiet", "--variant=minbase", "--mode=root", f"--aptopt={options}"]
        sources = apt_sources.write_sources(suite, Path(work))
        subprocess.run([*command, f"--include={packages}", suite, root, *sources], check=True)
        subprocess.run(["sh", "-ec", script], cwd=root, check=True)
        subprocess.run(["tar", "--create", "--numeric-owner", f"--file={archive}", "."], cwd=root, check=True)
