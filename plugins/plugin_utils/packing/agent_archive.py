# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pack the agent into one zip that Python runs: all node-side code, the cluster's clients and workloads.

The providers' power program is packed the same way.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from hashlib import sha256
from pathlib import Path, PurePosixPath

from ...module_utils.paths import CORE_CHECKSUM
from ...module_utils.remote_shell import PYTHON
from ...module_utils.workload import ADDED_ROLES, role_folders, workload_class
from ..cluster.checksums import role_checksum
from ..system.client_source import client_source
from ..system.system_model import System
from .python_archive import packed

ROOT = Path(__file__).resolve().parents[3]
NAMESPACE = PurePosixPath("ansible_collections/foundation/testbed")
PACKAGES = (
    "agent",
    "calls",
    "checks",
    "faults",
    "jobs",
    "linux",
    "load",
    "monitor",
    "oci",
    "packets",
    "stores",
    "topology",
    "tracing",
    "workloads",
)
# Installs the archive from standard input.
INSTALL = (
    f'file=$(mktemp) && cat > "$file" && {PYTHON} "$file" install; status=$?; rm -f "$file"; exit $status'
)
IMPORTS_CONTROLLER = re.compile(rb"^(?:from|import) \S*\.plugin_utils\b", re.MULTILINE)
NAMES_ROLE = re.compile(rb"\.(\w+)\.(?:files|workloads)\b")
POWER_PACKAGES = ("agent", "containers", "lab", "linux", "oci", "power", "vms")

_MAIN = """import sys
from ansible_collections.foundation.testbed.plugins.module_utils.{module} import main
sys.exit(main(sys.argv[1:]))
"""


def agent_files(systems: Mapping[str, System]) -> dict[str, bytes]:
    """Return the archive's files by path. Without a cluster's `systems`, it has the clients of all roles."""
    files, roles = _sources(PACKAGES), role_folders()
    names = list(systems or roles)
    for name in names:
        own = _role_files(name, roles[name])
        files |= own
        names += sorted(_needed_by(name, systems.get(name), own.values()) & set(roles) - set(names))
    added = [name for name in names if name in ADDED_ROLES]
    for name, checksum in role_checksums(added, systems).items():
        files[f"roles/{name}/checksum"] = checksum.encode()
    shipped = {
        str(NAMESPACE / "roles" / name / path.relative_to(roles[name])): path.read_bytes()
        for name, system in systems.items()
        for path in system.shipped
    }
    return _program(files, "agent.cli") | shipped | {CORE_CHECKSUM.name: core_checksum().encode()}


def _role_files(name: str, role: Path) -> dict[str, bytes]:
    paths = [
        path for path in (*role.glob("files/client*.py"), *role.glob("workloads/*.py")) if not _is_check(path)
    ]
    files = {f"roles/{name}/{path.relative_to(role).as_posix()}": path.read_bytes() for path in paths}
    if (role / "system.yml").exists() and not (role / "files/client.py").exists():
        files[f"roles/{name}/files/client.py"] = client_source(name).encode()
    return files


def _needed_by(name: str, system: System | None, sources: Iterable[bytes]) -> set[str]:
    """Return the roles whose modules a role's code imports, or whose workloads its system uses."""
    workloads = system.workloads if system else ()
    modules = (workload_class(each, name).__module__.encode() for each in workloads)
    return {"observer", *map(bytes.decode, NAMES_ROLE.findall(b"\n".join([*sources, *modules])))}


def _is_check(path: Path) -> bool:
    """Whether a file is a workload's helper that imports the controller's code, which nodes lack."""
    return path.name.startswith("_") and bool(IMPORTS_CONTROLLER.search(path.read_bytes()))


def core_checksum() -> str:
    """Return the checksum of the agent without clients and workloads; the nodes' services run that code."""
    return _checksum(_sources(set(PACKAGES) - {"workloads"}))


def _checksum(files: dict[str, bytes]) -> str:
    return sha256(b"".join(name.encode() + files[name] for name in sorted(files))).hexdigest()


def role_checksums(names: Iterable[str], systems: Mapping[str, System]) -> dict[str, str]:
    """Return the checksum of each named role, with the containers that it has among a cluster's `systems`."""
    folders = role_folders()
    return {
        name: role_checksum(folders[name]) + _containers_checksum(systems.get(name))
        for name in names
        if name in folders
    }


def _containers_checksum(system: System | None) -> str:
    return system.containers.checksum if system and system.containers else ""


def _sources(packages: Iterable[str]) -> dict[str, bytes]:
    module_utils = ROOT / "plugins" / "module_utils"
    inside = (path for package in packages for path in (module_utils / package).rglob("*.py"))
    return {
        path.relative_to(ROOT).as_posix(): path.read_bytes() for path in (*module_utils.glob("*.py"), *inside)
    }


def _program(sources: dict[str, bytes], main: str) -> dict[str, bytes]:
    """Return files of the collection as a program, in which every folder is a package."""
    files = {str(NAMESPACE / name): content for name, content in sources.items()}
    folders = {parent for name in files for parent in PurePosixPath(name).parents if parent.name}
    return {
        "__main__.py": _MAIN.format(module=main).encode(),
        **{str(folder / "__init__.py"): b"" for folder in folders},
        **files,
    }


def agent_archive(systems: Mapping[str, System]) -> bytes:
    """Return the archive's bytes."""
    return packed(agent_files(systems))


def agent_checksum(systems: Mapping[str, System]) -> str:
    """Return a checksum of the archive's files, which is quicker than packing them."""
    return _checksum(agent_files(systems))


def rescue_archive() -> bytes:
    """Return the bytes of an agent without systems, which a mistake in one of them cannot block."""
    return packed(_program(_sources(PACKAGES), "agent.cli"))


def power_archive() -> bytes:
    """Return the bytes of the power program's archive."""
    return packed(_program(_sources(POWER_PACKAGES), "power.power_requests"))
