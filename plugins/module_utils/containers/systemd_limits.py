# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's limits as systemd expects them, and as it prints them."""

from __future__ import annotations

from ..lab.cgroup import Limits

NO_SWAP = "MemorySwapMax=0"
"""Swap has a limit of its own. Without one, a node at its memory limit is slowed down instead of killed."""


def limit_properties(limits: Limits) -> list[str]:
    """Return the limits as properties of a systemd unit."""
    quota = f"{_hundredths_of_a_per_cent(limits.cpus) / 100:.12g}%"
    return [
        f"MemoryMax={limits.memory_bytes}",
        NO_SWAP,
        f"CPUQuota={quota}",
        f"TasksMax={limits.pids}",
        f"CPUWeight={limits.cpu_weight}",
    ]


def systemd_view(limits: Limits) -> list[str]:
    """Return the limits as `systemctl show` prints them."""
    return [
        f"MemoryMax={limits.memory_bytes}",
        NO_SWAP,
        f"CPUQuotaPerSecUSec={_seconds(limits.cpus)}",
        f"TasksMax={limits.pids}",
        f"CPUWeight={limits.cpu_weight}",
    ]


def _hundredths_of_a_per_cent(cpus: float) -> int:
    """Return CPUs in hundredths of a per cent, the finest step of a quota that systemd accepts."""
    return round(cpus * 10_000)


def _seconds(cpus: float) -> str:
    """Return the CPU time per second as systemd prints it."""
    minutes, rest_us = divmod(_hundredths_of_a_per_cent(cpus) * 100, 60_000_000)
    if not minutes and rest_us < 1_000_000:
        return f"{rest_us / 1000:g}ms" if rest_us % 1000 == 0 else f"{rest_us // 1000}.{rest_us % 1000:03}ms"
    seconds = f"{rest_us // 1_000_000}s" if rest_us % 1_000_000 == 0 else f"{rest_us / 1e6:.6f}s"
    return f"{minutes}min" + (f" {seconds}" if rest_us else "") if minutes else seconds
