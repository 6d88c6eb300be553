# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write the `client.py` of a system whose client is ready-made."""

from __future__ import annotations

import shutil
from pathlib import Path
from types import ModuleType

from ...module_utils.workload import COLLECTION, workload_class
from ..inputs.fields import short_name
from .systems import all_systems, read_system


def client_source(name: str) -> str:
    """Return the `client.py` of a system with a ready-made client or with none; empty if it has its own."""
    system = read_system(name)
    if not system.client:
        module = f"{COLLECTION}.plugins.module_utils.checks.no_client"
        stands_in = not (all_systems()[name] / "files/client.py").exists()
        units = system.units if system.tiers is None else []  # the agent checks those of a node's tiers
        return f"from {module} import adapter\nglobals().update(adapter({units!r}))\n" * stands_in
    workloads = [workload_class(workload, short_name(name)) for workload in system.workloads]
    operations = system.client.described or {f for workload in workloads for f in workload.mix}
    description = {
        **system.client.settings,
        "system": short_name(name),
        "settable": system.client.settable,
        "port": system.ports["client"],
        "states": system.states,
        "read_only": sorted({"read"}.union(*(workload.read_only for workload in workloads))),
        "returns_value": sorted({f for workload in workloads for f in workload.returns_value}),
        "returns_plain": sorted({f for each in workloads for f in vars(each).get("returns_plain", ())}),
        "refusals": sorted({error for workload in workloads for error in workload.refusals}),
        "probes": ["read", "write"] if "write" in operations else ["read"],
    }
    module = f"{COLLECTION}.roles.observer.files.client_{system.client.type}"
    return f"from {module} import Client as Base\nglobals().update(Base.adapter({description!r}, __file__))\n"


def described_module(name: str, folder: Path) -> ModuleType:
    """Return the `client.py` of a ready-made client, imported beside copies of the files that hosts get."""
    module = ModuleType("client")
    for path in read_system(name).shipped:
        copy = folder / path.relative_to(all_systems()[name] / "files")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, copy).chmod(0o700)
    module.__file__ = str(folder / "client.py")
    exec(client_source(name), vars(module))
    return module
