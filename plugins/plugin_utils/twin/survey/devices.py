# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the disks, network mounts and tunnels that a site has, and a twin's hosts lack. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from .hosts import Host
from .obstacles import few
from .signs import Signs

DISKS = Signs(
    modules=r"lvg|lvol|lvm_pv|parted|filesystem|luks_device|zfs|zpool|open_iscsi",
    roles=r"lvm|zfs|mdadm|luks|iscsi|drbd",
    programs=r"mkfs|losetup|[pvl][vg]create|mdadm +(--create|-C)|cryptsetup +(luks\w+|open)|zpool +create",
    mounts=r"(/dev/|UUID=|LABEL=).*|(.*,)?loop(,.*)?",
)
NETWORK_MOUNTS = Signs(
    roles=r"nfs|autofs|cifs|glusterfs|cephfs|cvmfs|sshfs|s3fs",
    programs=r"mount +-t +(nfs|cifs|glusterfs|ceph)|autofs|sshfs|s3fs|nfs-kernel-server|nfs-server",
    mounts=r"nfs4?|efs|cifs|smb3|glusterfs|ceph|lustre|fuse\.(sshfs|s3fs|rclone)",
    files=r"^Type=(nfs4?|cifs|glusterfs|ceph)$",
)
_TUNNEL_NAMES = r"wireguard|tailscaled?|openvpn|strongswan|libreswan|ipsec|zerotier|nebula|tinc"
TUNNELS = Signs(roles=_TUNNEL_NAMES, programs=f"{_TUNNEL_NAMES}|wg-quick", files=r"^Kind=wireguard$")


def device_warnings(hosts: Sequence[Host]) -> Iterator[str]:
    """Yield a sentence each on disks, network mounts and tunnels."""
    if users := DISKS.users(hosts):
        yield (
            f"Tasks set up disks ({few(users)}), and a twin's hosts have no spare one. "
            "Skip those in twin.arguments; only a loop device works, with `provider: vm`."
        )
    if users := NETWORK_MOUNTS.users(hosts):
        yield (
            f"The hosts use network mounts ({few(users)}). "
            "These need `provider: vm`, and their server among the nodes; or skip them in twin.arguments."
        )
    if users := TUNNELS.users(hosts):
        yield (
            f"The hosts use tunnels ({few(users)}). "
            "No peer outside the twin answers, and tunnels between its hosts may need `provider: vm`."
        )
