# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The description of a key: the docstring below its field, or the `about` of a fault's parameter.

It is Markdown, with links that start in the folder of its page. If the field's default does not tell the
truth, the description ends with `Default: ...` or `Required ...`, which the manual shows instead.

Only generators read the docstrings. pydantic could do so too, but would parse the source at every start.
"""

from __future__ import annotations

import ast
import inspect
import re
import sys
from functools import cache
from itertools import pairwise

from pydantic import BaseModel


def descriptions_of(model: type[BaseModel]) -> dict[str, str]:
    """Return the description of each key that has one, in the model or in its bases."""
    by_field: dict[str, str] = {}
    for base in reversed(model.__mro__):
        if getattr(base, "model_fields", None):
            by_field |= _docstrings(base.__module__, base.__name__)
    fields = model.model_fields
    return {fields[name].alias or name: text for name, text in by_field.items() if name in fields}


def _docstrings(module: str, class_name: str) -> dict[str, str]:
    docstrings = {}
    for statements in pairwise(_classes(module)[class_name].body):
        match statements:
            case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str(text))):
                docstrings[name] = " ".join(text.split())
    return docstrings


@cache
def _classes(module: str) -> dict[str, ast.ClassDef]:
    tree = ast.parse(inspect.getsource(sys.modules[module]))
    return {node.name: node for node in tree.body if isinstance(node, ast.ClassDef)}


def split_default(description: str) -> tuple[str, str]:
    """Return a key's meaning, and its stated default or when it is required; that may be empty."""
    meaning, _, default = description.partition(" Default: ")
    meaning, required, condition = meaning.partition(" Required")
    return meaning, f"required{condition}" if required else default


def without_links(description: str) -> str:
    """Return a description for a reader outside the manual."""
    return re.sub(r"\[([^][]+)\]\([^)]+\)", r"\1", description)
