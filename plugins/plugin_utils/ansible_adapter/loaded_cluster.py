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

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ..attached.site import AttachedSite
from ..cluster.attached_terms import Terms
from ..cluster.twin_hosts import TwinLab
from ..cluster.view import cluster_view, loose_view
from ..inputs.validation import InputError
from ..system.system_model import System


@dataclass(frozen=True)
class LoadedCluster:
    """What a `cluster.yml` describes beyond the inventory's variables; empty for any other inventory."""

    systems: Mapping[str, System] = field(default_factory=dict)
    """The systems by their short names."""
    twin: TwinLab | None = None
    attached: AttachedSite | None = None
    """None also for a command that only heals or detaches the hosts."""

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
        return cluster_view(variables, self.twin, self.terms)

    def loose_view(self, variables: Mapping[str, Any]) -> ClusterView:
        """Return the view for a single fault, with a testbed's inventory or any other."""
        return loose_view(variables, self.twin, self.terms)


_loaded = LoadedCluster()


def hand_over(cluster: LoadedCluster) -> None:
    """Make a cluster that of this process, and of the workers that it forks from now on."""
    global _loaded
    _loaded = cluster


def loaded_cluster() -> LoadedCluster:
    """Return the cluster that the inventory plugin has handed over."""
    return _loaded
