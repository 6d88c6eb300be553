# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The options of a scenario's clients: which are allowed, and the settings that result from them."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.load.client_settings import REPLACED
from ...module_utils.load.client_variables import with_secrets
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.values import quoted, unknown_key
from ..inputs.secrets import HIDDEN, is_secret, without_secrets
from ..inputs.validation import word

Options = Mapping[str, Any]


def wrong_client_options(options: Options, system: str, cluster: ClusterView) -> list[Mistake]:
    """Return a problem for each option that the system's client does not allow."""
    if (unset := list(_unset_secrets(options, cluster))) or not cluster.checks_client_options(system):
        return unset
    described = cluster.described.get(system)
    settable = described.client.settable if described else ()
    problems = list(_undeclared(options, cluster.client_options.get(system, {}), settable))
    if described and not problems:
        try:
            described.client_with(options)
        except ValueError as error:
            return mistakes_in(error)
    return problems


def _unset_secrets(options: Options, cluster: ClusterView) -> Iterator[Mistake]:
    for key, value in options.items():
        names: list[str] = []
        with_secrets(value, names.append)
        for name in (name for name in dict.fromkeys(names) if name not in cluster.secrets):
            allowed = "text for all hosts, from -e @FILE, the inventory or its unlocked vault"
            yield Mistake(word(key), given=f"the variable {word(name)}, which is not set", allowed=allowed)


def _undeclared(options: Options, declared: Options, settable: Collection[str]) -> Iterator[Mistake]:
    for name, value in options.items():
        if name not in declared:
            if name not in settable:
                yield unknown_key(word(name), name, {*declared, *settable})
        elif json.dumps(value) not in map(json.dumps, declared[name]):  # as JSON, since True == 1
            allowed = ", ".join(json.dumps(without_secrets(each, name)).strip('"') for each in declared[name])
            given = HIDDEN if is_secret(name, value) else quoted(without_secrets(value))
            yield Mistake(word(name), given=given, allowed=allowed)


def planned_options(options: Options, system: str, cluster: ClusterView) -> dict[str, Any]:
    """Return valid options as the nodes need them: those of a ready-made client with their defaults."""
    planned = dict(options)
    if described := cluster.described.get(system):
        client = described.client_with(options)
        for key in options.keys() & set(client.settable):
            value = client.settings[key]
            is_merged = type(value) is dict and key not in REPLACED
            planned[key] = {name: value.get(name) for name in options[key]} if is_merged else value
    return planned


def operations_of(options: Options, system: str, cluster: ClusterView) -> Collection[str]:
    """Return the operations of a ready-made client with these options; none if they are not known."""
    if system not in cluster.described or wrong_client_options(options, system, cluster):
        return ()
    return list(cluster.described[system].client_with(options).described)


def used_settings(plan: Mapping[str, Any], cluster: ClusterView) -> dict[str, dict[str, Any]]:
    """Return the settings of each client group of a plan, without secrets and empty values.

    Of the operations, they name only those that the scenario has changed.
    """
    described, used = cluster.described.get(plan["scenario"]["system"]), {}
    for client in (each for part in plan["load"] if part["mix"] for each in part["clients"]):
        settings = options = client["options"]
        if described:
            changed = ", ".join(options.get("operations", ()))
            settings = {**described.client_with(options).settings, "type": "", "operations": changed}
            settings |= _access(settings.get("tls"), settings.get("login"))
        shown = {name: value for name, value in settings.items() if value not in ("", [], {})}
        used[client["name"]] = without_secrets(shown)
    return used


def _access(tls: Options | None, login: Options | None) -> dict[str, str]:
    """Return a client's TLS and login in a few words, as both may hold secrets."""
    checked = "verified" if tls and tls["verify"] else "not verified"
    return {
        "tls": checked + " with a client certificate" * bool(tls["certificate"]) if tls else "",
        "login": login["path"].partition("?")[0] if login else "",
    }
