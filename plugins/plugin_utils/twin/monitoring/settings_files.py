# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read and write the YAML files of Prometheus and Alertmanager, without changing what a value means. Pure.

They take `page: yes` for a text where they expect one, and PyYAML would write it back as `true`. So every
plain value stays a text here, and is written without quotes again.
"""

from __future__ import annotations

import re
from typing import Any

import yaml

from ..survey.yaml_bombs import find_bomb

TEXT = "tag:yaml.org,2002:str"
KEPT_TAGS = ("tag:yaml.org,2002:null", "tag:yaml.org,2002:merge")
UNITS_S = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 7 * 86400, "y": 365 * 86400}
DURATION = r"(?:\d{1,12}(?:ms|[smhdwy]))+"

Settings = dict[str, Any]


class _Plain(str):
    """A value without quotes."""


class _Loader(yaml.SafeLoader):
    pass


class _Dumper(yaml.SafeDumper):
    def ignore_aliases(self, data: Any) -> bool:
        return True


def _text_of(loader: _Loader, node: yaml.ScalarNode) -> str:
    text = str(loader.construct_scalar(node))
    return text if node.style else _Plain(text)


_Loader.yaml_implicit_resolvers = _Dumper.yaml_implicit_resolvers = {
    first: [resolver for resolver in resolvers if resolver[0] in KEPT_TAGS]
    for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()
}
_Loader.add_constructor(TEXT, _text_of)
_Dumper.add_representer(_Plain, lambda dumper, text: dumper.represent_scalar(TEXT, str(text)))
_Dumper.add_representer(str, lambda dumper, text: dumper.represent_scalar(TEXT, text, style='"'))


def read_settings(text: str) -> Settings:
    """Return the mapping in a file, with a copy for each alias; raises ValueError, without its text."""
    try:
        if not find_bomb(text):
            settings = yaml.load(text, _Loader) or {}
            if isinstance(settings, dict):
                return dict(yaml.load(written(settings), _Loader))
    except yaml.YAMLError, RecursionError:
        pass
    raise ValueError("one of its files cannot be read as YAML")


def written(settings: Settings) -> str:
    """Return the text of a file."""
    return yaml.dump(settings, Dumper=_Dumper, sort_keys=False, width=2**30, allow_unicode=True)


def mappings(parent: Settings, key: str) -> list[Settings]:
    """Return the mappings in a list."""
    items = parent.get(key)
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []


def section(parent: Settings, key: str) -> Settings:
    """Return the mapping under a key, which is added if it is missing."""
    if not isinstance(parent.get(key), dict):
        parent[key] = {}
    return parent[key]  # type: ignore[no-any-return]


def seconds(duration: object, default_s: float = 0.0) -> float:
    """Return a duration such as `1m30s`; the default if none is given."""
    if duration is None:
        return default_s
    parts = re.findall(r"(\d{1,12})(ms|[smhdwy])", str(duration))
    return float(sum(int(number) * UNITS_S[unit] for number, unit in parts))


def shorten(settings: Settings, key: str, longest_s: float, default_s: float = 0.0) -> None:
    """Set a duration to `longest_s`, unless it is shorter. A missing one stands for the default."""
    if (seconds(settings.get(key)) or default_s) > longest_s:
        settings[key] = f"{longest_s:.0f}s"
