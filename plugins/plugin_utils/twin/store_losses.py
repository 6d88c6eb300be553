# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How many seconds of acknowledged writes a store is set up to lose. Pure; its settings are not trusted.

Only a documented trade of recent writes for speed gets a tolerance. A setting that risks the whole database,
as `fsync=off` does, gets none, and neither does a setting that the server has not shown.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from ..system.own_load import MAX_OWN_LOSS_S

Settings = Mapping[str, str]


class Tolerance(NamedTuple):
    """A `longest_loss`, and the reason for it."""

    seconds: float
    reason: str


ASYNCHRONOUS = Tolerance(2, "its replication is asynchronous")
KERNEL_WRITEBACK_S = 40
"""Linux writes a page out within 35 s."""


def tolerance_of(kind: str, settings: Settings, has_peers: bool) -> Tolerance | None:
    """Return what a fault may lose; None if nothing. `has_peers` says that other hosts have such a server."""
    if kind == "redis":
        return max(_of_redis(settings), default=None)
    if kind == "postgresql" and settings.get("fsync") == "on":
        return max(_of_postgresql(settings), default=None)
    if kind == "mysql":
        return max(_of_mysql(settings, has_peers), default=None)
    return None


def _of_redis(settings: Settings) -> Iterator[Tolerance]:
    if settings.get("aof_enabled") == "0":
        yield Tolerance(MAX_OWN_LOSS_S, "appendonly is off, as in a cache")
    elif settings.get("appendfsync") == "no" or settings.get("no-appendfsync-on-rewrite") == "yes":
        yield Tolerance(KERNEL_WRITEBACK_S, "it leaves syncing to the kernel")
    elif settings.get("appendfsync") != "always":  # the default, also if the user may not ask
        yield Tolerance(2, "it syncs once a second")
    if _number(settings, "connected_slaves"):
        yield ASYNCHRONOUS
        if _number(settings, "min-replicas-to-write"):
            lag_s = min(_number(settings, "min-replicas-max-lag") + ASYNCHRONOUS.seconds, MAX_OWN_LOSS_S)
            yield Tolerance(lag_s, "it takes writes for min-replicas-max-lag without a replica")


def _of_postgresql(settings: Settings) -> Iterator[Tolerance]:
    commit = settings.get("synchronous_commit")
    if commit == "off":
        # The manual's bound is three times this delay.
        delay_s = _number(settings, "wal_writer_delay") / 1000
        yield Tolerance(min(int(3 * delay_s) + 1, KERNEL_WRITEBACK_S), "synchronous_commit is off")
    waits_for_standby = settings.get("synchronous_standby_names") and commit not in ("off", "local")
    if _number(settings, "standbys") and not waits_for_standby:
        yield ASYNCHRONOUS


def _of_mysql(settings: Settings, has_peers: bool) -> Iterator[Tolerance]:
    if settings.get("innodb_flush_log_at_trx_commit") in ("0", "2"):
        every_s = _number(settings, "innodb_flush_log_at_timeout") or 1
        yield Tolerance(min(every_s + 1, MAX_OWN_LOSS_S), "innodb_flush_log_at_trx_commit is not 1")
    switches = ("wsrep_on", "rpl_semi_sync_master_enabled", "rpl_semi_sync_source_enabled")
    waits_for_peer = "ON" in map(settings.get, switches) or settings.get("group_replication_group_name")
    if has_peers and settings.get("log_bin") == "ON" and not waits_for_peer:
        yield ASYNCHRONOUS


def _number(settings: Settings, name: str) -> int:
    text = settings.get(name, "")
    return int(text) if text.isascii() and text.isdigit() and len(text) < 10 else 0
