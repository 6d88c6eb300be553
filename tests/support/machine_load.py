# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""CPU readings of a machine that is starved, full or idle, as (lab, outside, steal) shares."""

from __future__ import annotations

STARVED = (0.2, 0.75, 0.0)
FULL = (0.95, 0.05, 0.0)
IDLE = (0.2, 0.05, 0.0)


def readings(hosts, lab, outside, steal):
    """Return the readings of containers on two processors, which share `lab` evenly."""
    return [
        {
            "node": host, "t_s": at_s, "used_s": 5 + 2 * at_s * lab / len(hosts), "total_s": 900 + 2 * at_s,
            "busy_s": 400 + 2 * at_s * (lab + outside), "steal_s": 2 * at_s * steal,
        }
        for at_s in (0, 30, 60)
        for host in hosts
    ]  # fmt: skip


def waiting_readings(hosts, waits=lambda _host, _at_s: {}, load=STARVED, until_s=60):
    """Return a reading each second, from containers that measure their waiting.

    `waits(host, at_s)` gives the growth of counters in the second from `at_s` on.
    """
    lab, outside, steal = load
    usual = {
        "used_s": 2 * lab / len(hosts), "busy_s": 2 * (lab + outside), "steal_s": 2 * steal, "total_s": 2.0,
        "cpu_wait_s": 0.0, "disk_wait_s": 0.0, "throttled_s": 0.0,
    }  # fmt: skip
    found = []
    for host in hosts:
        counters = dict.fromkeys(usual, 100.0)
        for at_s in range(until_s + 1):
            found.append({"node": host, "t_s": float(at_s), "cpus": 1.0, **counters})
            growth = usual | waits(host, at_s)
            counters = {key: value + growth[key] for key, value in counters.items()}
    return found
