# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a controller asks of a twin's host to run its jobs. No task waits, as the session serves a run too."""

from __future__ import annotations

from typing import Any

from ..jobs import anacron, cron_daemon, cron_jobs, gaps, supervising, timers, watching
from ..linux.service_units import systemctl
from .enrolment import require_own_host

Answer = dict[str, Any]


def list_jobs(check: bool) -> Answer:
    """Describe the timers and the jobs of cron and anacron."""
    jobs = list(timers.timer_jobs())
    jobs += [*cron_jobs.table_jobs(), *cron_jobs.periodic_jobs(jobs), *anacron.anacron_jobs()]
    jobs += timers.missing_rotation()
    return {"jobs": [job._asdict() for job in jobs]}


def start_job(check: bool, handle: dict[str, Any], limit_s: float) -> Answer:
    """Start a job, or the `command` of a handle; the other tasks need the handle that this returns."""
    require_own_host()
    try:
        if "service" in handle:
            return {"handle": timers.start_job(handle, limit_s)}
        if "command" in handle:
            supervising.start_command(handle["command"], limit_s)
        elif "anacron" in handle:
            anacron.start_job(handle, limit_s)
        else:
            cron_daemon.start_job(handle, limit_s)
    except OSError as error:
        raise RuntimeError(str(error)) from None
    return {"handle": handle}


def job_state(check: bool, handle: dict[str, Any]) -> Answer:
    """Report how far a job has got."""
    if "service" in handle:
        return timers.job_state(handle)._asdict()
    if "command" in handle:
        return supervising.command_state()._asdict()
    if "anacron" in handle:
        return supervising.watched_state()._asdict()
    return cron_daemon.job_state(handle)._asdict()


def job_gap(check: bool, handle: dict[str, Any], title: str) -> Answer:
    """Report the longest time between two starts of a job."""
    return {"gap_s": gaps.gap_s(handle, title)}


def restart_unit(check: bool, unit: str) -> Answer:
    """Restart a server whose own timer renews its certificates. It looks at them when it starts."""
    require_own_host()
    systemctl("restart", "--", unit)
    return {}


def stop_job(check: bool, handle: dict[str, Any], has_ended: bool) -> Answer:
    """Clean up after a job, and end it unless it `has_ended`."""
    require_own_host()
    watching.stop()
    if "service" in handle:
        timers.stop_job(handle, has_ended)
    else:
        supervising.stop_unit(kills_all=not has_ended)
    return {}
