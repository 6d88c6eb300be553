# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the compiled code of Ansible's modules on a node of a lab, where this file is installed by itself.

Ansible sends each task as a zip file of sources, and Python compiles every file in it twice. That is half of
a short task's time. Code is kept by its source's checksum, in memory, so that no disk fault can damage it.
Every Python there imports this file at its start, so only a task of Ansible imports anything more.
"""

import marshal
import os
import sys
import zipimport
from types import CodeType

CACHE = "/run/ansible-module-cache"
PAYLOAD = "_payload.zip"


class CachingImporter(zipimport.zipimporter):
    """Imports from the zip file of a task; raises ImportError for any other path."""

    def __init__(self, path: str):
        if PAYLOAD not in path or "/ansible_" not in path:
            raise ImportError(path)
        super().__init__(path)

    def get_filename(self, fullname: str) -> str:
        """Return the path of a module's source."""
        ending = "/__init__.py" if self.is_package(fullname) else ".py"
        return f"{self.archive}/{self.prefix}{fullname.rpartition('.')[2]}{ending}"

    def get_code(self, fullname: str) -> CodeType:
        """Return a module's code."""
        path = self.get_filename(fullname)
        return _with_file_name(_compile_once(self.get_data(path), path), path)


def _compile_once(source: bytes, name: str) -> CodeType:
    import contextlib
    import hashlib
    from pathlib import Path

    compiler = f"{sys.version} {sys.flags.optimize}\n".encode()
    path = Path(CACHE, hashlib.sha256(compiler + source).hexdigest())
    with contextlib.suppress(OSError):
        code: CodeType = marshal.loads(path.read_bytes())
        return code
    code = compile(source, name, "exec", dont_inherit=True)
    with contextlib.suppress(OSError):  # only root has a cache
        path.parent.mkdir(0o700, exist_ok=True)
        fresh = path.with_suffix(f".{os.getpid()}")
        fresh.write_bytes(marshal.dumps(code))
        fresh.replace(path)
    return code


def _with_file_name(code: CodeType, name: str) -> CodeType:
    """Return code for tracebacks that name this task's zip file, and not that of an earlier task."""
    parts = (_with_file_name(part, name) if isinstance(part, CodeType) else part for part in code.co_consts)
    return code.replace(co_filename=name, co_consts=tuple(parts))


def install() -> None:
    """Use the cache in this process."""
    sys.path_hooks.insert(0, CachingImporter)
