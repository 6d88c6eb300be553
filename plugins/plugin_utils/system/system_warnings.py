# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the parts of a `system.yml` that can have no effect, or not the intended one."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ...module_utils.checks.http_request import ID_PLACEHOLDER
from ...module_utils.mistake import Mistake
from ...module_utils.workload import workload_class
from ..inputs.secrets import text_without_secrets
from ..inputs.validation import key_text, no_effect
from . import counting_query
from .actions import Action
from .client_warnings import client_warnings
from .clients import Client
from .image_system import TEMPLATED
from .own_load import OwnLoad
from .promises import ACKNOWLEDGED, EXACTLY_ONCE, load_key
from .reset_steps import ResetStep
from .role_files import never_reads
from .shell_syntax import shell_warning
from .system_model import System
from .url_request import intended_url
from .url_variables import has_expression_as_text

TEMPLATE = re.compile(r"\{\{\s*[A-Za-z_].*?\}\}")
# These keys are used only as variables of a host, which Ansible expands.
EXPANDED = ("config_paths", "log_paths", "reset")
PROBES = ("health", "read", "write", "version")


def system_warnings(system: System, data: dict[str, Any], role: Path) -> Iterator[Mistake]:
    """Yield a warning for each such part; `data` is the file as it was written."""
    container = {key: each for key, each in (data.get("container") or {}).items() if key not in TEMPLATED}
    expanded = set(_keys_with_variables(system))
    templated = {key: data[key] for key in data if key not in EXPANDED} | {"container": container}
    yield from (warning for warning in template_warnings(templated) if warning.key not in expanded)
    for name, load in system.named_loads.items():
        yield from url_warnings(name, load)
    yield from _urls_as_commands(system)
    yield from _counting_checks(system)
    for key in () if system.units else system.exit_rules:
        yield no_effect(key, "only the exits of units are noticed, and there are none")
    if system.recovery_step_after and not system.recovery_step:
        yield no_effect("recovery_step_after", "there is no recovery_step")
    if system.log_errors and not system.units:
        yield no_effect("log_errors", "only the journals of units are searched, and there are none")
    for name, option in system.options.items():
        if system.compose and system.containers:
            if option.variable.upper() not in system.containers.words:
                yield Mistake(
                    f"options.{name}", f"sets {option.variable.upper()}, which the Compose file does not name"
                )
        elif never_reads(role, option.variable):
            yield no_effect(f"options.{name}", f"no file of the role reads {option.variable}")
    if system.client:
        workloads = [workload_class(name, role.name) for name in system.workloads]
        of_actions = (each.operation for each in system.command_actions.values() if each.operation)
        warnings = client_warnings(system.client, workloads, [*PROBES, *system.states, *of_actions])
        yield from (warning.under("client") for warning in warnings)
        yield from _of_client_options(system, system.client)


def _keys_with_variables(system: System) -> Iterator[str]:
    """Yield the keys of loads and checks whose variables are looked up, in their long and short forms."""
    for name, load in system.named_loads.items():
        if load.url:
            yield from (load_key(name), f"{load_key(name)}.url")
    for key, user in system.with_passwords.items():
        for setting, secret in user.passwords.items():
            if secret.variable:
                yield f"{key}.{setting}"
            if secret.variable and key == f"{ACKNOWLEDGED}.{EXACTLY_ONCE}":
                yield f"{ACKNOWLEDGED}.{setting}"


def url_warnings(name: str, load: OwnLoad) -> Iterator[Mistake]:
    """Yield a warning for each part of a load's URL that does not do what it seems to."""
    if load.request and not load.with_id and ID_PLACEHOLDER in f"{load.url} {load.body}":
        yield Mistake(load_key(name), f"{ID_PLACEHOLDER} is sent as it is written; add `with_id: true`")
    if load.url and not load.variables and has_expression_as_text(load.url, bool(load.password)):
        yield braces_as_text(name)
    if store := load.store:
        yield from (Mistake(f"{load_key(name)}.url", warning) for warning in store.warnings)


def braces_as_text(name: str) -> Mistake:
    """Return the warning that a load's URL keeps some braces. It omits their text, as of a password."""
    return Mistake(f"{load_key(name)}.url", "{{ ... }} names no known variable; it is used as it is written")


def _urls_as_commands(system: System) -> Iterator[Mistake]:
    for key, command in system.test_commands.items():
        if isinstance(command.line, str) and (url := text_without_secrets(intended_url(command.line))):
            request = url if command is system.load else f'{{http: "{url}"}}'
            yield Mistake(key, f"is run as a command; for a request, write {request}")


def _counting_checks(system: System) -> Iterator[Mistake]:
    for rule, name, check in system.checks:
        if check.sql and counting_query.always_returns_a_row(check.sql):
            yield Mistake(f"{rule}.{name}.sql", f"always finds something, as {counting_query.ADVICE}")


def shell_warnings(system: System) -> Iterator[Mistake]:
    """Yield a warning for each command with shell syntax that will not act."""
    for key, command in (system.operator_commands | system.test_commands).items():
        if command.text_has_shell and isinstance(command.line, str):
            continue
        expands_variables = isinstance(command, ResetStep) and command.is_plain_text
        if warning := shell_warning(command.line, expands_variables):
            yield Mistake(key, warning)
        if isinstance(command, Action) and (warning := shell_warning(command.undo)):
            yield Mistake(f"{key}.undo", warning)


def template_warnings(value: Any, path: tuple[Any, ...] = ()) -> Iterator[Mistake]:
    """Yield a warning for each text with a Jinja expression."""
    if isinstance(value, (dict, list)):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            yield from template_warnings(item, (*path, key))
    elif isinstance(value, str) and TEMPLATE.search(value):
        yield Mistake(key_text(path), "{{ ... }} is not expanded here; it is used as it is written")


def _of_client_options(system: System, client: Client) -> Iterator[Mistake]:
    for name, option in system.client_options.items():
        if name not in client.settable:
            reason = f"the {client.type} client has only the keys {', '.join(client.settable)}"
            yield no_effect(f"client_options.{name}", reason)
        for place, value in enumerate(option.values):
            try:
                system.client_with({name: value})
            except ValueError as error:
                yield Mistake(
                    f"client_options.{name}.values[{place}]", f"no scenario can use this value: {error}"
                )
