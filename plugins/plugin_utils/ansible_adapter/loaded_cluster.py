# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hand the cluster that the inventory plugin has loaded over to the action plugins.

Ansible passes only variables from an inventory to a task, and this record cannot be one: Ansible would take
the user's texts in it for templates, and would print its vault passwords with the other variables. So the
record stays in this module. Ansible loads the inventory before it forks its workers, and each inherits it.

A process has one cluster, the last that it has loaded. A search loads each copy of a lab in that copy's own
process, and a pipeline is done with one stage's cluster before it loads the next.

Only plugins and this package call `loaded_cluster`. Other code gets the parts that it needs as arguments.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from ...module_utils.cluster_view import ClusterView
from ..attached.site import AttachedSite
from ..cluster.attached_terms import Terms
from ..cluster.twin_hosts import TwinLab
from ..cluster.view import cluster_view, loose_view
from ..inputs.known_secrets import SecretSource, use_source
from ..inputs.validation import InputError
from ..system.client_values import URL_LOADS
from ..system.filled_loads import UrlValues, fill_loads, optional_url_variables, url_variables
from ..system.sent_load import values_for_sender
from ..system.system_model import System
from .url_values import values_of_hosts
lazy from .twin_url_values import is_up, values_of_twin

if TYPE_CHECKING:  # slow import, only for a twin
    from ..twin.deployed_units import Comparison


@dataclass(frozen=True)
class LoadedCluster:
    """What a `cluster.yml` describes beyond the inventory's variables; empty for any other inventory."""

    systems: Mapping[str, System] = field(default_factory=dict)
    """The systems by their short names."""
    twin: TwinLab | None = None
    attached: AttachedSite | None = None
    """None also for a command that only heals or detaches the hosts."""
    in_vaults: Collection[str] = field(default=(), repr=False)
    """The texts in the vaults of the testbed's own inventory, if a URL may have one."""
    comparisons: Mapping[str, Comparison] = field(default_factory=dict)
    """How each system of a twin that has tiers differs from its last deployment."""
    secrets: SecretSource = field(default_factory=SecretSource)

    @property
    def terms(self) -> Terms | None:
        """The terms on which the hosts are attached."""
        return self.attached.terms if self.attached else None

    def require_twin(self, variables: Mapping[str, Any]) -> TwinLab:
        """Return the twin that a task's variables name; raises InputError."""
        if self.twin is None or self.twin.cluster.testbed_id != variables.get("testbed_id"):
            raise InputError(["inventory: given none with a twin; allowed: a cluster.yml with `twin`"])
        return self.twin

    def view(self, variables: Mapping[str, Any]) -> ClusterView:
        """Return the compiler's view; raises InputError if the inventory has no testbed."""
        return cluster_view(variables, self.twin, self.terms, self._url_values(variables["hostvars"]))

    def loose_view(self, variables: Mapping[str, Any]) -> ClusterView:
        """Return the view for a single fault, with a testbed's inventory or any other."""
        return loose_view(variables, self.twin, self.terms)

    def sender_values(self, host: str, hostvars: Mapping[str, Any]) -> dict[str, str]:
        """Return the passwords and the hidden parts that variables put into the URLs of a host's loads."""
        loads = hostvars[host].get(URL_LOADS)
        if not loads:
            return {}
        if self.twin and not is_up(self.twin, hostvars):
            return {}
        values: dict[str, str] = {}
        # `view` reports a mistake before any load is sent. It must not keep a host from being healed.
        with contextlib.suppress(InputError):
            url_values = self._url_values(hostvars) or UrlValues()
            for system, name in loads:
                load = fill_loads(self.systems[system], url_values).named_loads[name]
                values |= values_for_sender(system, name, load)
        return values

    def _url_values(self, hostvars: Mapping[str, Any]) -> UrlValues | None:
        """Return the values of the variables in the loads' URLs, if these have any; raises InputError."""
        names = url_variables(self.systems.values())
        if not names:
            return None
        if self.twin:
            return values_of_twin(names, optional_url_variables(self.systems.values()), self.twin, hostvars)
        if self.attached:
            return self.attached.url_values
        return values_of_hosts(names, hostvars, self.in_vaults)


_loaded = LoadedCluster()


def hand_over(cluster: LoadedCluster) -> None:
    """Make a cluster that of this process, and of the workers that it forks from now on."""
    global _loaded
    _loaded = cluster
    use_source(cluster.secrets)


def loaded_cluster() -> LoadedCluster:
    """Return the cluster that the inventory plugin has handed over."""
    return _loaded
