# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The text of a file that sops has encrypted, with made-up values. The user's Ansible gets this file's text.

sops encrypts only the values of a file. Their names and types stay readable, so the result has the real form.
"""

from __future__ import annotations

import datetime
import json
import re
from collections.abc import Mapping, Sequence
from pathlib import PurePath
from typing import Any

import yaml

from .secret_values import SecretValues, digest_of

FORMATS = {".yaml": "yaml", ".yml": "yaml", ".json": "json", ".env": "dotenv", ".ini": "ini"}
_ENCRYPTED = re.compile(r"ENC\[AES256_GCM,.*,type:(\w+)\]")
_EXTRACTED_STEP = re.compile(r"""\[(?:"([^"]*)"|'([^']*)'|(\d+))\]""")


def decrypt(name: str, text: str, options: Mapping[str, Any], values: SecretValues) -> str:
    """Return what the lookup's sops would print for a file; raises ValueError."""
    if name in values.given and not options.get("extract"):
        return values.text(name)
    file_format = FORMATS.get(PurePath(name).suffix, "binary")
    input_type = options.get("input_type") or file_format
    output_type = options.get("output_type") or file_format
    if output_type == "binary" and not options.get("extract"):
        return values.text(name)
    tree = _parse(name, text, input_type)
    path = []
    for double_quoted, single_quoted, index in _EXTRACTED_STEP.findall(options.get("extract") or ""):
        path.append(double_quoted or single_quoted or index)
        try:
            tree = tree[int(index) if index else path[-1]]
        except (LookupError, TypeError):
            raise ValueError(f"{name} has no entry {'.'.join(path)}") from None
    return _write(_with_values(tree, name, path, values), output_type)


def _parse(name: str, text: str, input_type: str) -> Any:
    """Return the entries of a file, without those of sops itself."""
    if input_type in ("dotenv", "ini"):
        tree: Any = _parse_lines(text)
    else:
        try:
            tree = yaml.safe_load(text) if input_type == "yaml" else json.loads(text)
        except (ValueError, yaml.YAMLError):
            tree = None
    own = [key for key in tree if re.match("sops($|_)", str(key))] if isinstance(tree, dict) else []
    if not own:
        raise ValueError(f"{name} is not one {input_type} document that sops has encrypted")
    if input_type != "dotenv":
        own = ["sops"]
    return {key: value for key, value in tree.items() if key not in own}


def _parse_lines(text: str) -> dict[str, Any]:
    tree: dict[str, Any] = {}
    section = tree
    for line in map(str.strip, text.splitlines()):
        if line.startswith("["):
            section = {}
            tree[line.strip("[]")] = section
        elif "=" in line and not line.startswith(("#", ";")):
            key, _, value = line.partition("=")
            section[key.strip()] = value.strip()
    return tree


def _type_of(value: object) -> str | None:
    """Return the type of an encrypted value; None for any other."""
    encrypted = _ENCRYPTED.fullmatch(value) if isinstance(value, str) else None
    return encrypted[1] if encrypted else None


def _with_values(tree: Any, name: str, path: Sequence[str], values: SecretValues) -> Any:
    if isinstance(tree, dict):
        return {key: _with_values(item, name, [*path, str(key)], values) for key, item in tree.items()}
    if isinstance(tree, list):
        items = [item for item in tree if _type_of(item) != "comment"]
        return [_with_values(item, name, [*path, str(index)], values) for index, item in enumerate(items)]
    value_type = _type_of(tree)
    if value_type is None:
        return tree
    key = f"{name}:{'.'.join(path)}"
    text = values.text(key)
    if value_type not in ("bool", "int", "float", "time"):
        return text
    if key in values.given:
        return yaml.safe_load(text)
    if value_type == "bool":
        return False
    if value_type == "time":
        return datetime.datetime(2000, 1, 1, tzinfo=datetime.timezone.utc)
    # It may be a port, even as a float: that is the type of every number in JSON.
    return 1024 + int(digest_of(key), 16) % 30000


def _write(tree: Any, output_type: str) -> str:
    if not isinstance(tree, (dict, list)):
        return tree if isinstance(tree, str) else json.dumps(tree, default=str)
    if output_type == "yaml":
        return str(yaml.safe_dump(tree, sort_keys=False))
    if output_type not in ("dotenv", "ini") or isinstance(tree, list):
        return json.dumps(tree, indent="\t", default=str)
    equals = "=" if output_type == "dotenv" else " = "
    lines = []
    for key, value in tree.items():
        if isinstance(value, dict):
            lines += [f"[{key}]", *(f"{inner}{equals}{item}" for inner, item in value.items())]
        else:
            lines.append(f"{key}{equals}{value}")
    return "".join(f"{line}\n" for line in lines)
