# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a host answers. A hostile one may send anything, so only known values are kept."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ...module_utils.jobs.job import JobState
from ..inputs.printable import printable

Answer = dict[str, Any]
"""A host's answer. If there is none, `failed` or `unreachable` is true, and `msg` says why."""
RETURNED = {
    "preflight": (
        "outdated", "other_settings", "blockers", "incapable", "queries", "mistakes", "unhealthy", "health",
        "versions", "without_effect",
    ),
    "objection": ("objection",),
    "vacant": ("taken",),
    "reset": ("wrote",),
    "sync_if_stopped": ("synced",),
    "survey": (
        "units", "real_names", "disabled_names", "rootless_users", "ports", "addresses", "run_folders",
        "memory_kills",
    ),
    "wake_units": (),
    "unit_needs": ("needs",),
    "describe": ("units", "run_folders", "mentions", "hooks", "start_lines"),
    "after_boot": ("journals", "names"),
    "restore_folders": ("created",),
    "start_site": ("waiting", "unhealthy", "ports", "port_range", "addresses"),
    "try_load": ("error",),
    "look": (
        "seconds", "requests", "addresses", "running", "abandoned", "listeners", "dialed",
        "accepted", "received", "sent", "forwarded", "local_calls", "announced", "port_range", "programs",
    ),
    "probe_ports": ("probes",),
    "open_ports": ("are_open",),
    "redirected_ports": ("redirects",),
    "store_accounts": ("accounts", "queue_types"),
    "survey_store": ("login", "servers"),
    "start_relay": ("error",),
    "route_to_relay": ("error",),
    "sample_pages": ("pages", "of_others", "error_page", "fastest_s"),
    "served_names": ("names",),
    "host_contents": ("packages", "pids", "files"),
    "ask_pages": ("servers",),
    "errors_about": ("errors",),
    "restart_outdated": ("restarted",),
    "list_jobs": ("jobs",),
    "start_job": ("handle",),
    "job_state": JobState._fields,
    "stop_job": (),
    "restart_unit": (),
    "job_gap": ("gap_s",),
    "find_loops": ("loops",),
    "end_sleeps": ("goes_on",),
    "find_certificates": ("found", "is_complete"),
    "replace_certificates": ("paths",),
    "served_certificates": ("served",),
    "start_surge": (),
    "surge_state": ("step",),
    "strain": ("at_s", "units", "memory_kills", "bans"),
    "find_monitors": ("monitors",),
    "notified_hosts": ("hosts",),
    "ask_monitor": ("body",),
    "read_monitor_files": ("main", "texts"),
    "cover_monitor_files": (),
    "uncover_monitor_files": (),
    "break_units": (),
    "unplug_host": (),
    "end_breakdown": (),
    "ask_server": ("has_first", "error"),
    "expect_restore": (),
    "create_place": ("error", "lacks_driver"),
    "read_back": ("found", "drops", "error"),
    "remove_places": ("left",),
    "mark_second_wait": (),
    "resume_load": (),
    "container": ("has_image", "is_installed", "keeps_data", "shortfalls"),
    "update": (),
    "deployment": ("unchanged",),
    "keep_variables": (),
    "stage": ("staged", "armed", "ahead_s"),
    "arm": ("armed", "ahead_s"),
    "progress": ("done", "generators", "healthy"),
    "end_load": (),
    "acknowledged": ("acknowledged",),
    "ask_checks": ("sightings", "test_commands", "unfinished"),
    "heal": ("stopped", "reverted", "swept"),
    "ask_state": ("health", "queries"),
    "recovery_steps": ("helped_s",),
    "collect": ("finished",),
    "fetch": ("piece",),
    "collected": (),
    "fault": ("run", "until", "evidence"),
    "fault_info": ("faults", "lock", "attached", "enrolled"),
    "healthy": ("health",),
    "ledger": ("entries",),
    "clock": ("wall_ns",),
    "addresses": ("addresses",),
}  # fmt: skip
"""What the agent's tasks may return; everything else in an answer is dropped."""


def allowed(answer: Mapping[str, Any], returned: Iterable[str]) -> Answer:
    """Return only the values of an answer that its task may return."""
    return {key: answer[key] for key in ("changed", "failed", "msg", *returned) if key in answer}


def agent_failed(output: str) -> Answer:
    """Return the answer for an agent that printed this instead of one."""
    reason = printable(output.strip()[-300:]) or "no answer"
    return {
        "failed": True,
        "msg": f"the agent on this node failed: {reason}; if it is missing or old, run `testbed up` or apply "
        "the role foundation.testbed.node, which keeps the node's data",
    }


def problem_of(answer: Answer) -> str:
    """Return why a host gave no answer; empty if it gave one."""
    failed = answer.get("failed") or answer.get("unreachable")
    return printable(answer.get("msg") or "it gave no answer", 1000) if failed else ""
