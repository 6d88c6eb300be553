# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pytest plugin that lists the source files that each test file uses, from the marks of `probes.py`."""

from __future__ import annotations

import contextlib
import os
import shutil
import sys
import tempfile
import threading
from pathlib import Path
from urllib.parse import quote

import pytest

from .probes import FOLDER_VARIABLE, NODES_FOLDER, PREFIX, file_of

LOOK_EVERY_S = 1.0


class Marks:
    """Collects the marks of one worker's processes and nodes after each test, into a list for its file.

    A node's marks would go with the node. So a thread opens the folder of each node that this worker starts,
    which keeps the folder readable.
    """

    def __init__(self, lists: Path) -> None:
        self.lists = lists
        self.folder = Path(tempfile.mkdtemp(prefix="marks-"))
        self.folder.chmod(0o1777)
        os.environ[FOLDER_VARIABLE] = str(self.folder)
        self.processes: set[str] = set()
        self.inits: set[str] = set()
        self.node_folders: dict[int, int] = {}
        """The descriptor of each node's folder, by its device."""
        self.lock = threading.Lock()
        self.has_ended = threading.Event()
        threading.Thread(target=self._follow_nodes, daemon=True).start()

    def _follow_nodes(self) -> None:
        while not self.has_ended.wait(LOOK_EVERY_S):
            with self.lock:
                self._open_node_folders()

    def _open_node_folders(self) -> set[int]:
        """Open the folder of each new node, and return the devices of all running nodes."""
        processes = {path.name for path in Path("/proc").iterdir() if path.name.isdigit()}
        self.inits = (self.inits & processes) | set(filter(self._is_own_init, processes - self.processes))
        self.processes = processes
        running = set()
        for init in self.inits:
            with contextlib.suppress(OSError):
                folder = Path(f"/proc/{init}/root{NODES_FOLDER}")
                device = folder.stat().st_dev
                if device != Path(NODES_FOLDER).stat().st_dev and device not in self.node_folders:
                    self.node_folders[device] = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
                running.add(device)
        return running

    def _is_own_init(self, process: str) -> bool:
        """Return whether a process is the child of a systemd-nspawn that this worker has started."""
        try:
            parent = Path(
                "/proc", Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()[1].decode()
            )
            is_nspawn = (parent / "comm").read_bytes() == b"systemd-nspawn\n"
            return is_nspawn and bytes(self.folder) in (parent / "environ").read_bytes()
        except (OSError, IndexError):
            return False

    def _take_marks(self) -> set[str]:
        own = os.open(self.folder, os.O_RDONLY | os.O_DIRECTORY)
        with self.lock:
            running = self._open_node_folders()
            marks = set().union(*map(_take, [own, *self.node_folders.values()]))
            for device in self.node_folders.keys() - running:
                os.close(self.node_folders.pop(device))
        os.close(own)
        return marks

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item):
        for module in list(sys.modules.values()):  # this process outlives its tests
            if getattr(module, "__dict__", {}).get("_is_marked") is True:
                module._is_marked = False
        try:
            return (yield)
        finally:
            self.lists.mkdir(parents=True, exist_ok=True)
            with (self.lists / quote(item.nodeid.partition("::")[0], safe="")).open("a") as listing:
                listing.writelines(f"{file_of(mark)}\n" for mark in self._take_marks())

    def pytest_collection_finish(self):
        self._take_marks()  # those of the imports of all test files

    def pytest_unconfigure(self):
        self.has_ended.set()
        shutil.rmtree(self.folder)


def _take(folder: int) -> set[str]:
    """Remove the marks in an open folder, and return their names."""
    marks = {name for name in os.listdir(folder) if name.startswith(PREFIX)}
    for mark in marks:
        os.unlink(mark, dir_fd=folder)
    return marks
