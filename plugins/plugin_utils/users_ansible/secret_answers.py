# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What each lookup in a store of secrets answers, in the shape of the real lookup.

The user's Ansible gets this file's text. A key is the name of a secret in its store, with `:FIELD` for one of
its fields. So two lookups that name the same secret get the same value. No key has an option that logs in.
"""

from __future__ import annotations

import base64
import os
import tempfile
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .secret_values import SecretValues
from .sops_files import decrypt


@dataclass(frozen=True)
class Question:
    """One call of a lookup. `find_file` returns the path of a file in the task's search path, if any."""

    terms: Sequence[Any]
    options: Mapping[str, Any]
    find_file: Callable[[str], str | None]


def answer(lookup: str, question: Question, values: SecretValues) -> list[Any]:
    """Return the result of a lookup, by its name without the collection; raises ValueError or OSError."""
    if lookup in _WITHOUT_TERMS:
        return _WITHOUT_TERMS[lookup](question.options, values)
    if lookup == "sops":
        return [_sops(str(term), question, values) for term in question.terms]
    if lookup == "bitwarden" and not question.terms:
        return [[]]  # a search for all items of a collection
    results = []
    for term in question.terms:
        results += _FOR_EACH_TERM[lookup](str(term), question.options, values)
    if lookup in ("aws_secret", "secretsmanager_secret") and _is_set(question.options, "join"):
        return ["".join(map(str, results))]
    return results


def _is_set(options: Mapping[str, Any], name: str, default: bool = False) -> bool:
    return str(options.get(name, default)).lower() in ("true", "yes", "on", "y", "t", "1")


def _key(item: str, field: object) -> str:
    """Return the key of a field in a password manager, where an item's own value is its password."""
    return item if field in (None, "password") else f"{item}:{field}"


def _options_in(words: Sequence[str]) -> dict[str, str]:
    """Return the options that are written into a term, as `name=value`."""
    return {name: value for name, _, value in (word.partition("=") for word in words)}


def _plain(term: str, _options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    return [values.text(term)]


def _field_of_item(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    field = options.get("field") or "password"
    if options.get("section"):
        field = f"{options['section']}.{field}"
    return [values.text(_key(term, field))]


def _onepassword_item(term: str, _options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    fields = [
        {
            "id": name,
            "label": name,
            "type": kind,
            "purpose": name.upper(),
            "value": values.text(_key(term, name)),
        }
        for name, kind in (("username", "STRING"), ("password", "CONCEALED"))
    ]
    return [{"id": term, "title": term, "category": "LOGIN", "fields": fields}]


def _bitwarden(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    """Return the list of the matching items, or of one field of each."""
    if options.get("field"):
        return [[values.text(_key(term, options["field"]))]]
    login = {name: values.text(_key(term, name)) for name in ("username", "password")}
    notes = values.text(_key(term, "notes"))
    return [[{"object": "item", "id": term, "name": term, "login": login, "notes": notes, "fields": []}]]


def _bitwarden_secret(term: str, _options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    return [{"object": "secret", "id": term, "key": term, "value": values.text(term), "note": ""}]


def _aws_secret(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    if _is_set(options, "bypath"):
        return [values.open_mapping(term, with_whole_keys=True)]
    if not _is_set(options, "nested"):
        return [values.text(term)]
    name, _, path = term.partition(".")
    if name not in values.given:
        return [values.text(f"{name}:{path}")]
    return [str(_descend(values.fields(name), path.split("."), name))]


def _descend(value: Any, path: Sequence[str], key: str) -> Any:
    for name in path:
        if not (isinstance(value, dict) and name in value):
            raise ValueError(f"twin.stand_ins.secrets: {key}: the given value has no field {'.'.join(path)}")
        value = value[name]
    return value


def _aws_parameter(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    if not _is_set(options, "bypath"):
        return [values.text(term)]
    is_short = _is_set(options, "shortnames") or _is_set(options, "droppath")
    return [values.open_mapping(term.rstrip("/") + "/", with_whole_keys=not is_short)]


def _conjur(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    if not _is_set(options, "as_file"):
        return [values.text(term)]
    descriptor, path = tempfile.mkstemp(dir="/dev/shm")
    with os.fdopen(descriptor, "w", encoding="utf-8") as file:
        file.write(values.text(term))
    return [path]


def _keyring(term: str, _options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    return [values.text(" ".join(term.split()))]


def _passwordstore(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    name, *words = term.split()
    return [values.text(_key(name, {**options, **_options_in(words)}.get("subkey")))]


def _vault_response(path: str, values: SecretValues, is_versioned: bool) -> dict[str, Any]:
    """Return what Vault's API answers for a secret in version 1 or 2 of its key-value store."""
    data = values.fields(path)
    if is_versioned:
        metadata = {
            "created_time": "2000-01-01T00:00:00Z",
            "deletion_time": "",
            "destroyed": False,
            "version": 1,
        }
        data = {"data": data, "metadata": metadata}
    return {"auth": None, "data": data, "lease_duration": 0, "lease_id": "", "renewable": False}


def _vault_read(term: str, _options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    path = term.strip("/")
    return [_vault_response(path, values, is_versioned="/data/" in path)]


def _vault_kv1(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    mount = str(options.get("engine_mount_point") or "kv").strip("/")
    raw = _vault_response(f"{mount}/{term.strip('/')}", values, is_versioned=False)
    metadata = {name: value for name, value in raw.items() if name != "data"}
    return [{"raw": raw, "data": raw["data"], "secret": raw["data"], "metadata": metadata}]


def _vault_kv2(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    mount = str(options.get("engine_mount_point") or "secret").strip("/")
    raw = _vault_response(f"{mount}/data/{term.strip('/')}", values, is_versioned=True)
    data = raw["data"]
    return [{"raw": raw, "data": data, "secret": data["data"], "metadata": data["metadata"]}]


def _hashi_vault(term: str, options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    words = term.split()
    if words and "=" not in words[0]:
        words[0] = f"secret={words[0]}"
    options = {**options, **_options_in(words)}
    secret = str(options.get("secret", ""))
    path, field = secret.rsplit(":", 1) if ":" in secret else (secret, "")
    path = path.strip("/")
    return_format = options.get("return_format") or options.get("as")
    if return_format == "raw":
        return _vault_read(path, options, values)
    if return_format == "values":
        return list(values.fields(path).values())
    if not field:
        return [values.fields(path)]
    if path in values.given:
        return [_descend(values.fields(path), [field], path)]
    return [values.text(f"{path}:{field}")]


def _vault_token(_options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    return [{"auth": {"client_token": values.text("auth/token")}, "data": None}]


def _google_secret(options: Mapping[str, Any], values: SecretValues) -> list[Any]:
    for name in ("key", "name", "secret", "secret_id"):
        if options.get(name):
            return [values.text(str(options[name]))]
    raise ValueError("gcp_secret_manager needs the option key")


def _sops(term: str, question: Question, values: SecretValues) -> str:
    options = question.options
    path = question.find_file(term)
    if path is None:
        if _is_set(options, "empty_on_not_exist"):
            return ""
        raise ValueError(f"could not locate file in lookup: {term}")
    text = decrypt(os.path.relpath(path), Path(path).read_text(encoding="utf-8"), options, values)
    if _is_set(options, "rstrip", default=True):
        text = text.rstrip()
    return base64.b64encode(text.encode()).decode() if _is_set(options, "base64") else text


_WITHOUT_TERMS = {
    "gcp_secret_manager": _google_secret,
    "vault_login": _vault_token,
    "vault_token_create": _vault_token,
}
_FOR_EACH_TERM = {
    "aws_secret": _aws_secret,
    "aws_ssm": _aws_parameter,
    "azure_keyvault_secret": _plain,
    "bitwarden": _bitwarden,
    "bitwarden_secrets_manager": _bitwarden_secret,
    "conjur_variable": _conjur,
    "credstash": _plain,
    "hashi_vault": _hashi_vault,
    "keyring": _keyring,
    "lastpass": _field_of_item,
    "onepassword": _field_of_item,
    "onepassword_doc": _plain,
    "onepassword_raw": _onepassword_item,
    "onepassword_ssh_key": _plain,
    "passwordstore": _passwordstore,
    "secretsmanager_secret": _aws_secret,
    "ssm_parameter": _aws_parameter,
    "vault_kv1_get": _vault_kv1,
    "vault_kv2_get": _vault_kv2,
    "vault_read": _vault_read,
}
