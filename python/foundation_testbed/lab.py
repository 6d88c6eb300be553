# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A running lab, and its faults."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from .connection import Connection, LabError


class Fault:
    """A fault that has started. It ends with its `with` block, `end` or `Lab.heal`."""

    def __init__(self, connection: Connection, name: str, evidence: dict[str, dict[str, Any]]) -> None:
        self._connection, self._name = connection, name
        self.evidence = evidence
        """The latest measurements, by node."""

    def end(self) -> None:
        """Revert the fault, if it is active; raises NotProved unless it was in effect until now."""
        __tracebackhide__ = True
        self.evidence |= self._connection.ask("end", name=self._name)

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        __tracebackhide__ = True
        try:
            self.end()
        except LabError as problem:
            if error is None or isinstance(error, Exception):  # `pytest.raises` must not swallow it
                raise
            error.add_note(str(problem))


class Lab:
    """The lab that `testbed up -i INVENTORY` has created in the folder `project`, or in one above it."""

    def __init__(self, inventory: str | Path = "", project: str | Path = ".") -> None:
        __tracebackhide__ = True
        self._connection = Connection(str(inventory), Path(project))
        try:
            about = self._connection.ask("describe")
        except BaseException:
            self._connection.close()
            raise
        self.nodes: dict[str, str] = about["nodes"]
        """The address of each node."""
        self.inventory = Path(about["inventory"])

    def fault(self, kind: str, /, *nodes: str, lease: str = "5m", **parameters: Any) -> Fault:
        """Start a fault, and return once it is in effect. The nodes end it after `lease` at the latest."""
        __tracebackhide__ = True
        started = self._connection.ask("start", kind=kind, names=nodes, lease=lease, parameters=parameters)
        return Fault(self._connection, **started)

    def heal(self, timeout: str = "60s") -> None:
        """End this object's faults. If it has had any, wait until all nodes are healthy again."""
        __tracebackhide__ = True
        self._connection.ask("heal", timeout=timeout)

    def close(self) -> None:
        """Heal, and disconnect. The lab keeps running."""
        __tracebackhide__ = True
        try:
            self.heal()
        finally:
            self._connection.close()

    def __enter__(self) -> Lab:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()
