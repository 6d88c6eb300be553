# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make the user's Ansible ask the twin instead of a store of secrets. That Ansible gets this file's text.

Ansible has no setting that replaces a collection's lookup, so this changes its loader of lookups. Its workers
are forked, and inherit the change. Run `test_secret_stand_in.py` with each new Ansible first in `PATH`.
"""

from __future__ import annotations

import contextlib
import functools
import importlib
import json
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import jinja2
from ansible.errors import AnsibleError
from ansible.plugins.loader import lookup_loader
from ansible.plugins.lookup import LookupBase
from ansible.release import __version__

from .secret_answers import Question, answer
from .secret_stores import store_of
from .secret_values import MARK, SecretValues

GIVEN_FILE = "given.json"
"""Has the values that the user gives. Without it, the twin has no stand-in."""
KEYS_FILE = "keys.jsonl"
FAILED_FILE = "failed.jsonl"
PARSING_FILTERS = ("from_json", "from_yaml")


@functools.cache
def install(folder: Path) -> None:
    """Change this process once, with the files in a folder."""
    if not (folder / GIVEN_FILE).exists():
        _note_failed_lookups(folder / FAILED_FILE)
        return
    given = json.loads((folder / GIVEN_FILE).read_text(encoding="utf-8"))
    keys = folder / KEYS_FILE
    values = SecretValues(given, functools.partial(_append, keys), functools.partial(_read, keys))
    _replace_lookups(values)
    _open_mappings(values)
    _parse_made_up_values(values)


@functools.cache  # so a process writes each key once
def _append(path: Path, record: object) -> None:
    with path.open("a", encoding="utf-8") as file:
        file.write(json.dumps(record) + "\n")


def _read(path: Path) -> Iterator[str]:
    with contextlib.suppress(FileNotFoundError), path.open(encoding="utf-8") as file:
        for line in file:
            with contextlib.suppress(ValueError):  # another worker is writing it
                yield json.loads(line)


def _note_failed_lookups(path: Path) -> None:
    """Record the name and time of each store's lookup that fails, as `no_log` hides Ansible's own error."""
    load = lookup_loader.get

    def load_watched(name: str, *arguments: Any, **options: Any) -> Any:
        lookup = load(name, *arguments, **options)
        if isinstance(lookup, LookupBase) and (store_of(name) or _store_classes(lookup)):
            lookup.run = functools.partial(run_watched, name, lookup.run)
        return lookup

    def run_watched(name: str, run: Callable[..., Any], /, *arguments: Any, **options: Any) -> Any:
        try:
            return run(*arguments, **options)
        except Exception:
            _append(path, (name, time.time()))
            raise

    lookup_loader.get = load_watched


def _store_classes(lookup: object) -> list[type]:
    """Return the stores' lookups from which a lookup of the user's own inherits."""
    return [base for base in type(lookup).__mro__[1:] if store_of(base.__module__)]


def _replace_lookups(values: SecretValues) -> None:
    load = lookup_loader.get

    def load_stand_in(name: str, *arguments: Any, **options: Any) -> Any:
        # A lookup that is not installed fails as it does at home. One that is, is not even imported.
        if store_of(name) and name in lookup_loader:
            stand_in = type("LookupModule", (LookupBase,), {"run": _run_method(name, values)})
            return stand_in(loader=options.get("loader"), templar=options.get("templar"))
        lookup = load(name, *arguments, **options)
        for base in _store_classes(lookup):
            base.run = _run_method(base.__module__, values)  # type: ignore[attr-defined]
        return lookup

    lookup_loader.get = load_stand_in


def _run_method(name: str, values: SecretValues) -> Callable[..., list[Any]]:
    def run(self: Any, terms: Any = None, variables: Any = None, **options: Any) -> list[Any]:
        def find_file(file: str) -> Any:
            return self.find_file_in_search_path(variables, "files", file, ignore_missing=True)

        try:
            return answer(name.rpartition(".")[2], Question(terms or [], options, find_file), values)
        except (ValueError, OSError) as error:
            raise AnsibleError(str(error)) from None

    return run


def _templating_class(name: str) -> Any:
    """Return a class of Ansible's templating, which version 2.19 has moved. 2.16.20 has both modules."""
    try:
        return getattr(importlib.import_module("ansible._internal._templating._jinja_bits"), name)
    except (AttributeError, ModuleNotFoundError):
        return getattr(importlib.import_module("ansible.template"), name)


def _open_mappings(values: SecretValues) -> None:
    """Let a template read any field of an open mapping: as `secret.name`, `secret['name']` or by `get`.

    Before 2.19, Ansible turns a variable into a mapping if its text is JSON. So there, a made-up text has
    fields too.
    """
    converts_texts = tuple(map(int, __version__.split(".")[:2])) < (2, 19)

    def read_field(mapping: Mapping[str, Any], name: str, _default: object = None) -> Any:
        return mapping[name] if name in mapping else values.missing_field(mapping, str(name))

    def with_any_field(read: Callable[..., Any], is_attribute: bool) -> Callable[..., Any]:
        def read_any(environment: Any, holder: Any, name: Any) -> Any:
            is_field = isinstance(name, str) and not (is_attribute and hasattr(str, name))
            if converts_texts and is_field and (key := values.key_of(holder)):
                holder = values.fields(key)
            if isinstance(holder, dict) and isinstance(name, str) and MARK in holder and name not in holder:
                if is_attribute and name == "get":
                    return functools.partial(read_field, holder)
                if not (is_attribute and hasattr(dict, name)):
                    return values.missing_field(holder, name)
            return read(environment, holder, name)

        return read_any

    # Before 2.13, Ansible's native environment inherits only from Jinja's.
    environments: list[Any] = [_templating_class("AnsibleEnvironment"), jinja2.Environment]
    for environment in environments:
        environment.getattr = with_any_field(environment.getattr, is_attribute=True)
        environment.getitem = with_any_field(environment.getitem, is_attribute=False)


def _parse_made_up_values(values: SecretValues) -> None:
    """Let `from_json` and `from_yaml` turn a made-up value into an open mapping, as many secrets are JSON."""
    filters = _templating_class("JinjaPluginIntercept")
    find_filter = filters.__getitem__

    def find_parsing_filter(self: Any, name: Any) -> Any:
        parse = find_filter(self, name)
        if str(name).rpartition(".")[2] not in PARSING_FILTERS:
            return parse

        @functools.wraps(parse)
        def parse_any(text: Any, *arguments: Any, **options: Any) -> Any:
            if key := values.key_of(text):
                text = json.dumps(values.fields(key))
            return parse(text, *arguments, **options)

        return parse_any

    filters.__getitem__ = find_parsing_filter
