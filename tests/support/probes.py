# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rewrite a copy of the sources so that each file reports its first use, on the controller and on nodes.

A tracer would slow the code down, and would reach neither a node nor a process that is killed. A probe
creates one empty file, the *mark*, when the first function of its source file is called.
"""

from __future__ import annotations

import ast
from pathlib import Path
from urllib.parse import quote, unquote

FOLDER_VARIABLE = "MARKS_OF_TEST"
NODES_FOLDER = "/dev/shm"
"""Gets the marks of a process without that variable. Each node has its own, which any user may write to."""
PREFIX = "covered-"
WATCHER = "plugins/plugin_utils/__init__.py"
"""Each process on the controller imports this file."""

_MARK = f"""
def _leave_mark(name):
    import os
    try:
        folder = os.environ.get({FOLDER_VARIABLE!r}, {NODES_FOLDER!r})
        os.close(os.open(os.path.join(folder, name), os.O_CREAT | os.O_RDONLY, 0o644))
    except OSError:
        pass
    return True
_is_marked = False
"""
# A file that is read counts as used, except for the Python files that have probes.
_WATCH = """
import sys
from urllib.parse import quote
def _note_read(event, arguments):
    if event == "open" and "{root}/" in (path := str(arguments[0])):
        name = path.rpartition("{root}/")[2].rpartition("/foundation/testbed/")[2]
        has_probe = name.endswith(".py") and name.startswith({folders!r})
        if not has_probe and not name.startswith(".") and "__pycache__" not in name:
            _leave_mark({prefix!r} + quote(name, safe=""))
sys.addaudithook(_note_read)
"""
FOLDERS = ("plugins/", "python/", "tests/")


def mark_of(file: str) -> str:
    """Return the name of the mark of a source file."""
    return PREFIX + quote(file, safe="")


def file_of(mark: str) -> str:
    """Return the source file that has left a mark."""
    return unquote(mark.removeprefix(PREFIX))


def with_probes(source: str, file: str) -> str:
    """Return a source with a probe in each function. A file without a function reports its import."""
    module = ast.parse(source)
    probe = f"global _is_marked\nif not _is_marked: _is_marked = _leave_mark({mark_of(file)!r})"
    functions = [
        node for node in ast.walk(module) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
    ]
    for function in functions:
        _prepend(function, probe)
    _prepend(module, _MARK if functions else f"{_MARK}_leave_mark({mark_of(file)!r})")
    return ast.unparse(module) + "\n"


def _prepend(node: ast.Module | ast.FunctionDef | ast.AsyncFunctionDef, code: str) -> None:
    """Insert statements after the docstring and the imports from `__future__`."""
    place = 0 if ast.get_docstring(node) is None else 1
    while place < len(node.body) and getattr(node.body[place], "module", None) == "__future__":
        place += 1
    node.body[place:place] = ast.parse(code).body


def add_probes(root: Path, files: list[str]) -> None:
    """Rewrite those files of a copy that get probes."""
    for file in files:
        path = root / file
        is_test = path.name.startswith("test_") or path.is_symlink()
        if not file.endswith(".py") or not file.startswith(FOLDERS) or is_test:
            continue
        source = path.read_text(encoding="utf-8")
        first_line = source.partition("\n")[0] + "\n" if source.startswith("#!") else ""
        watch = _WATCH.format(root=root, folders=FOLDERS, prefix=PREFIX) if file == WATCHER else ""
        path.write_text(first_line + with_probes(source, file) + watch, encoding="utf-8")
