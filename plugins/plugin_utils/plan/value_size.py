# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether a value size would take effect with a system's client."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from .client_options import Options, wrong_client_options


def value_size_problems(
    system: str, workload: str, groups: Iterable[Options], cluster: ClusterView
) -> Iterator[Mistake]:
    """Yield why a client group, given by its options, would store no filler."""
    described, sized = cluster.described.get(system), set(cluster.workloads[system])
    for options in groups:
        is_changed = described and not wrong_client_options(options, system, cluster)
        own = cluster.described[system].sized_with(options) if is_changed else cluster.sized.get(system, ())
        sized.intersection_update(own)
    if workload not in sized:
        allowed = f"with {', '.join(sorted(sized))}" if sized else "with none of its workloads"
        yield Mistake(
            "value_size",
            given=f"with {workload}, for which {system}'s client stores no filler",
            allowed=f"{allowed} (docs/reference/clients.md#large-values)",
        )
