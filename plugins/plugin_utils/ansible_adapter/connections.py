# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reach every host of the inventory from one task on the controller, as Ansible itself would."""

from __future__ import annotations

import contextlib
import resource
import shlex
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cache, partial
from typing import Any

from ansible import constants
from ansible import context as command_line
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.playbook.play_context import PlayContext
from ansible.plugins.action import ActionBase
from ansible.plugins.loader import become_loader, connection_loader

from ...module_utils.paths import AGENT
from ...module_utils.remote_shell import PYTHON
from ..engine.contained import ContainedHost
from ..engine.hosts import Host, Hosts, Rehearsing, Settings
from ..engine.logins import Logins
from ..engine.session import GREET
from ..engine.session_host import SessionHost
from ..packing.agent_archive import agent_archive
from ..records.site_map import SiteMap
from ..records.stood_in import StoodIn, read_stood_in
from ..twin.deployed_state import DeployedState
from ..users_ansible.playbooks import UsersPlaybooks
from ..users_tests.running import UsersTests
from . import main_process
from .launchers import choose_launcher
from .loaded_cluster import loaded_cluster
from .node_command import prepared_sudo, terminal_choices
from .provider import InventoryProvider
from .provider_faults import lab_of
from .task_host import TaskHost
lazy from ..campaign.grid.rehearsals.rehearsing import rehearse
lazy from ..twin.standing_in import standing_in_of

SERVE = f"{GREET}; exec {PYTHON} {AGENT} serve"
OPEN_FILES = 8192


@contextlib.contextmanager
def connected(
    action: Any,
    task_vars: Mapping[str, Any],
    names: Iterable[str],
    interrupted: Callable[[], bool] = main_process.interrupted,
) -> Iterator[Hosts]:
    """Yield these hosts, with the options of the command line and of an action plugin's task."""
    _allow_open_files()
    logins = Logins(task_vars["ansible_forks"])
    hosts = {
        name: _host(action, name, task_vars["hostvars"], logins, interrupted) for name in dict.fromkeys(names)
    }
    loaded = loaded_cluster()
    launcher = cache(partial(choose_launcher, loaded, task_vars))
    try:
        yield Hosts(
            hosts,
            InventoryProvider(task_vars),
            partial(agent_archive, loaded.systems),
            UsersPlaybooks(launcher),
            UsersTests(partial(launcher, is_fault=False) if loaded.attached else launcher, loaded.systems),
            partial(_deployed_map, task_vars),
            stood_in=partial(stood_in_for, task_vars),
            rehearse=partial(_rehearse, task_vars),
        )
    finally:
        for host in hosts.values():
            if isinstance(host, SessionHost):
                host.close()


def _deployed_map(variables: Mapping[str, Any]) -> SiteMap | None:
    if not variables.get("testbed_restores"):
        return None
    state = DeployedState.read(lab_of(variables["testbed_id"], variables).home)
    return state.site_map if state else None


def _rehearse(variables: Mapping[str, Any], rehearsing: Rehearsing) -> None:
    paths = lab_of(variables["testbed_id"], variables)
    rehearse(rehearsing, standing_in_of(loaded_cluster().require_twin(variables), paths, variables))


def stood_in_for(variables: Mapping[str, Any]) -> list[StoodIn]:
    """Return what the inventory's cluster has stood in for; only a twin does that."""
    if not variables.get("testbed_is_twin"):
        return []
    return read_stood_in(lab_of(variables["testbed_id"], variables).home)


def _allow_open_files() -> None:
    """Raise the limit on open files: each session needs four, and 1024 is usual."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, OPEN_FILES)), hard))


def _host(
    action: Any, name: str, hostvars: Mapping[str, Any], logins: Logins, interrupted: Callable[[], bool]
) -> Host:
    """Return a host with a lasting session, unless only Ansible can log in to it."""
    variables = hostvars[name]
    settings = Settings.of(variables, loaded_cluster().sender_values(name, hostvars))
    connection = _connection(action, name, variables)
    serving = [_serve_command(connection, on_terminal) for on_terminal in terminal_choices(connection)]
    if not all(serving):
        commands = _Commands(action._task, connection, connection._play_context, action._loader, None)
        return ContainedHost(TaskHost(name, settings, commands), logins, interrupted)
    retries = connection.get_option("reconnection_retries") if connection.transport == "ssh" else 0
    return SessionHost(name, settings, serving, logins, interrupted, int(retries))


class _Commands(ActionBase):  # type: ignore[misc]
    """Lends Ansible's way of running a command, with `become`, to a connection."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        """Do nothing: no task uses this plugin."""
        return {}


def _serve_command(connection: Any, on_terminal: bool) -> list[str | bytes]:
    """Return the command that starts a host's standing agent; empty if it would ask for a password."""
    become, context, command = connection.become, connection._play_context, SERVE
    if become and (constants.BECOME_ALLOW_SAME_USER or context.become_user != context.remote_user):
        with prepared_sudo(become, on_terminal):
            command = become.build_become_command(command, connection._shell)
        if become.prompt:
            return []
    if connection.transport == "local":
        return [context.executable, "-c", command]
    if connection.transport != "ssh" or connection.get_option("password") or context.password:
        return []
    connection.host = connection.get_option("host") or context.remote_addr
    remote = shlex.join([context.executable, "-c", command])
    ssh = connection.get_option("ssh_executable")
    return list(connection._build_command(ssh, "ssh", "-T", connection.host, remote))


def _connection(action: Any, name: str, variables: Mapping[str, Any]) -> Any:
    """Return a host's connection plugin, with its shell and `become`, and all their options set."""
    context = _play_context(action, name, variables)
    keywords = {**action._task.dump_attrs(), "timeout": context.timeout}
    keywords.pop("retries", None)
    keywords |= {key: getattr(context, key) for key in ("password", "become_pass") if getattr(context, key)}
    connection = connection_loader.get(context.connection, context, task_uuid=action._task._uuid)
    if connection is None:
        raise LookupError(f"{name}: the connection plugin {context.connection!r} was not found")
    if boolean(context.become or False):
        connection.set_become_plugin(become_loader.get(context.become_method))
    plugins = {"connection": connection, "shell": connection._shell, "become": connection.become}
    for kind, plugin in plugins.items():
        if plugin is not None:
            names = constants.config.get_plugin_vars(kind, plugin._load_name)
            options = {key: variables[key] for key in names if key in variables}
            plugin.set_options(task_keys=keywords, var_options=options)
    return connection


def _play_context(action: Any, name: str, variables: Mapping[str, Any]) -> Any:
    """Return the settings of the command line and the task, overridden by a host's variables."""
    given = action._play_context
    passwords = {"conn_pass": given.password, "become_pass": given.become_pass}
    names = (key for keys in constants.MAGIC_VARIABLE_MAPPING.values() for key in keys)
    own = {key: variables[key] for key in names if key in variables}
    context = PlayContext(passwords=passwords).set_task_and_variable_override(
        action._task, own, action._templar
    )
    # The task's own connection is that of the controller, on which it runs.
    usual_connection = command_line.CLIARGS.get("connection", constants.DEFAULT_TRANSPORT)
    context.connection = own.get("ansible_connection") or usual_connection
    context.remote_addr = context.remote_addr or name
    return context
