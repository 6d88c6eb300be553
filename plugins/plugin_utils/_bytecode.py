# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Import the collection's libraries from Python's bytecode cache, also inside Ansible.

Ansible's own loader compiles each file of a collection from its source, in every process. The testbed
imports hundreds of files for each playbook.
"""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib.machinery import SOURCE_SUFFIXES, FileFinder, ModuleSpec, SourceFileLoader
from types import ModuleType

_PLUGINS = __name__.rsplit(".", 2)[0]
_LIBRARIES = (f"{_PLUGINS}.module_utils.", f"{_PLUGINS}.plugin_utils.")


class _LibraryFinder:
    """Hands the libraries' source files to Python's own loader, and leaves everything else to Ansible."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, _target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not name.startswith(_LIBRARIES):
            return None
        for folder in path or ():
            spec = FileFinder(folder, (SourceFileLoader, SOURCE_SUFFIXES)).find_spec(name)
            if spec and spec.loader:
                return spec
        return None


def use_bytecode_cache() -> None:
    """Use the cache for all later imports, unless Python's own loader is already in charge."""
    if not isinstance(sys.modules[__name__].__loader__, SourceFileLoader):
        sys.meta_path.insert(0, _LibraryFinder())
