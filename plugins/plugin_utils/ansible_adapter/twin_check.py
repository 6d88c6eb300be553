# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check a twin that its playbooks have just deployed, and record its units."""

from __future__ import annotations

import time
from typing import NamedTuple

from ansible.utils.display import Display

from ...module_utils.lab.command import LabError
from ..records.origins import read_origins
from ..twin.deployed_units import DeployedUnits, FailedUnit
from ..twin.deployment_check import DeploymentCheck, units_record
from ..twin.refused_calls import recording_refusals, refused_calls
from ..twin.restoring import HEALTH_AFTER_PLAYBOOKS_S, HEALTH_S, Restorer
from ..twin.unit_logs import ask_hosts
from .main_process import interrupted
from .site_values import hide_secrets
from .twin_action import TwinAction


class SiteHealth(NamedTuple):
    """The sentences on why a site does not serve, and its failed units."""

    problems: list[str]
    failures: list[FailedUnit]


def check_deployment(
    action: TwinAction, restorer: Restorer, wait_s: float = HEALTH_AFTER_PLAYBOOKS_S
) -> SiteHealth:
    """Wait until the site serves, and then record the units that the playbooks have left; raises LabError."""
    paths = action.paths
    hide_secrets(action.variables)
    check = DeploymentCheck(restorer, interrupted, Display().display)
    origins = read_origins(paths.home)
    earlier = DeployedUnits.read(paths.home)
    retired = [one for one in (*earlier.failed, *earlier.retired) if one.is_retired(origins)]
    with recording_refusals(paths, action.lab.site):
        check.retry([one for one in earlier.failed if one not in retired])
        problems = check.await_service(wait_s)
        surveys, failed = check.settled_units(0.0 if problems else HEALTH_S)
    unwanted = {(one.host, one.unit) for one in retired}
    failed = [(host, unit) for host, unit in failed if (host, unit.name) not in unwanted]
    hostvars = action.variables["hostvars"]
    addresses = {name: str(hostvars[name]["testbed_lab_address"]) for name in restorer.names}
    reports = ask_hosts(paths, addresses, [host for host, _unit in failed], time.monotonic())
    inside = {word.lower() for line in action.lab.site.host_lines() for word in line.split()}
    inside.update(restorer.floating_addresses)
    failures = check.explain(surveys, failed, origins, reports, inside, refused_calls(paths))
    if not problems:
        if interrupted():
            raise LabError("The deployment was interrupted.")
        units_record(action.lab.checksum, surveys, failures, retired).write(paths.home)
    return SiteHealth(problems, failures)
