# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a locustfile without running it."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from importlib.util import decode_source
from modulefinder import ModuleFinder
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake


def read_locustfile(path: Path) -> dict[str, Any]:
    """Return its module's name, and its text with that of the modules that it imports from its own folder.

    Raises ValueError.
    """
    if not path.is_file() or not re.fullmatch(r"[\w-]+\.py", path.name) or path.stem == "locust":
        raise Mistake(given=repr(str(path)), allowed="an existing .py file, not named locust.py")
    path = path.absolute()
    finder = ModuleFinder([str(path.parent)])
    try:
        finder.run_script(str(path))
    except (SyntaxError, ValueError) as error:
        if isinstance(error, SyntaxError) and error.lineno:
            raise ValueError(f"{error.filename}:{error.lineno}: {error.msg}") from None
        raise ValueError(f"{path.name} or a module of it is not Python source; save it as UTF-8") from None
    except AttributeError, ImportError:
        raise ValueError(
            f"{path.name} has a relative import, or imports a folder without __init__.py"
        ) from None
    files = (Path(name) for module in finder.modules.values() if (name := vars(module)["__file__"]))
    texts = {str(file.relative_to(path.parent)): _source(file) for file in files}
    return {"module": path.stem, "files": texts}


def _source(path: Path) -> str:
    """Return a module's text without its declaration of an encoding, as generators store it in UTF-8."""
    return re.sub(r"\A((?:.*\n)??[ \t]*#).*coding[:=].*", r"\1", decode_source(path.read_bytes()))


def load_shapes(locustfile: dict[str, Any]) -> Iterator[str]:
    """Yield the names of the classes that derive from Locust's `LoadTestShape`."""
    for text in locustfile.get("files", {}).values():
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.ClassDef) and any(
                ast.unparse(base).endswith("LoadTestShape") for base in node.bases
            ):
                yield node.name
