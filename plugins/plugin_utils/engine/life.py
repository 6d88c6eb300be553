# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The life of a run."""

from __future__ import annotations

from .checking import close_checks, open_checks
from .collecting import collect_all
from .decided import ending_once_decided
from .ending import await_steady_state, end_faults
from .following import follow_all
from .hosts import Hosts
from .mapping import mapping
from .playing import admit_playbooks, playing
from .preflight import admit, preflight
from .returning import watching_return
from .run import Run
from .settled import ending_once_settled
from .starting import start
from .storing import open_stores
from .updating import can_update, update
from .user import User
from .wholeness import open_maps


def carry_out(run: Run, hosts: Hosts, user: User) -> bool:
    """Carry out a run's plan and bring its records home, or refuse it; returns whether it can be judged.

    If not, its state names the roles that have changed: deploy them, and call again.

    Whatever happens after the first host is staged, the run's faults are ended before this returns. If this
    process is killed instead, the hosts end them on time.
    """
    answers = hosts.each(preflight, run)
    if can_update(run, answers) and not user.interrupted():
        answers = update(run, hosts, answers)
        if not answers:
            return False
    if not (
        admit(run, answers, hosts.provider, user, hosts.stood_in())
        and admit_playbooks(run, hosts)
        and open_checks(run, hosts, user)
        and open_maps(run, hosts, user)
        and open_stores(run, hosts, user)
    ):
        return True
    as_planned = False
    try:
        if start(run, hosts, user):
            with (
                playing(run, hosts, user),
                mapping(run, hosts) as maps,
                ending_once_decided(run, hosts, user),
                ending_once_settled(run, hosts, user),
                watching_return(run, hosts, user, maps),
            ):
                has_finished = follow_all(run, hosts, user)
            as_planned = has_finished
    finally:
        end_faults(run, hosts, user, early=not as_planned)
    if as_planned:
        await_steady_state(run, hosts, user)
        close_checks(run, hosts, user)
    collect_all(run, hosts, user)
    return True
