# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a locustfile without running it."""

from __future__ import annotations

import re
from modulefinder import ModuleFinder
from pathlib import Path
from typing import Any


def read_locustfile(path: Path) -> dict[str, Any]:
    """Return its module's name, and its text with that of the modules that it imports from its own folder.

    Raises ValueError.
    """
    if not path.is_file() or not re.fullmatch(r"[\w-]+\.py", path.name) or path.stem == "locust":
        raise ValueError(f"given {str(path)!r}; allowed: an existing .py file, not named locust.py")
    finder = ModuleFinder([str(path.parent)])
    try:
        finder.run_script(str(path))
    except SyntaxError as error:
        raise ValueError(f"{error.filename}:{error.lineno}: {error.msg}") from None
    except (AttributeError, ImportError):
        raise ValueError(
            f"{path.name} has a relative import, or imports a folder without __init__.py"
        ) from None
    files = (Path(name) for module in finder.modules.values() if (name := vars(module)["__file__"]))
    texts = {str(file.relative_to(path.parent)): file.read_text(encoding="utf-8") for file in files}
    return {"module": path.stem, "files": texts}
