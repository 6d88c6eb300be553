# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the site's own monitoring on this host, and the places to which it sends its messages."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePosixPath
from typing import Any

from ..linux import processes, service_units, systemd_bus
from ..linux.hosted_units import is_hosted

PROMETHEUS = "prometheus"
ALERTMANAGER = "alertmanager"
GRAFANA = "grafana"
ON_FAILURE = "OnFailure"
KNOWN_AS = {
    "prometheus-alertmanager": ALERTMANAGER,
    "grafana-server": GRAFANA,
    **{name: name for name in (PROMETHEUS, ALERTMANAGER, GRAFANA)},
    **{name: name for name in ("monit", "nagios", "nagios4", "naemon", "icinga2", "netdata", "gatus")},
    **{name: name for name in ("zabbix_server", "sensu-backend", "vmalert", "vmalert-prod", "kapacitord")},
}
"""The programs that can tell people of a failure, by the names of their files."""
MONIT_FILES = ("monitrc", "monit/monitrc", "monit/conf.d/*", "monit/conf-enabled/*", "monit.d/*")
MAILER_FILES = ("postfix/main.cf", "exim4/update-exim4.conf.conf", "msmtprc", "nullmailer/remotes")
MAX_FILE_BYTES = 2**20
MAX_HOSTS = 50

_NAME = r"(?:[a-z0-9][a-z0-9-]{0,62}\.){1,8}[a-z]{2,24}"
_IN_URL = re.compile(rf"\b(?:https?|smtps?)://(?:[^\s/@]*@)?({_NAME})\b", re.IGNORECASE)
_MAIL_SERVER = re.compile(
    rf"^[ \t]*(?:set[ \t]+mailserver\s+|relayhost[ \t]*=[ \t]*|dc_smarthost=|host[ \t]+)['\"\[]?({_NAME})\b"
    rf"|^({_NAME})[ \t]+smtp\b",
    re.IGNORECASE | re.MULTILINE,
)


def find_monitors(check: bool, units: Sequence[str]) -> dict[str, Any]:
    """Return the monitors that run in some units, and the units that start another when they fail."""
    monitors: dict[tuple[str, str], int] = {}
    for process in sorted(processes.of_units(units), key=lambda process: process.start):
        if program := program_of(arguments_of(process.pid)):
            monitors.setdefault((process.unit, program), process.pid)
    monitors.update(
        {(unit, ON_FAILURE): 0 for unit, handlers in _failure_handlers(units).items() if handlers}
    )
    return {
        "monitors": [{"unit": unit, "program": name, "pid": pid} for (unit, name), pid in monitors.items()]
    }


def arguments_of(pid: int) -> list[str]:
    """Return the command line of a process; nothing if it has ended."""
    with contextlib.suppress(OSError):
        return (processes.PROC / str(pid) / "cmdline").read_text("utf-8", "replace").split("\0")[:-1]
    return []


def program_of(arguments: Sequence[str]) -> str:
    """Return which monitor a command line runs; empty for any other program. Pure."""
    program = KNOWN_AS.get(PurePosixPath(arguments[0]).name, "") if arguments else ""
    only_forwards = any(
        re.fullmatch(r"--agent|--enable-feature=(.*,)?agent(,.*)?", word) for word in arguments
    )
    return "" if program == PROMETHEUS and only_forwards else program


def _failure_handlers(units: Sequence[str]) -> dict[str, Sequence[str]]:
    names = [unit for unit in units if not is_hosted(unit)]
    messages = systemd_bus.all_properties(names) if names else []
    return {name: systemd_bus.strings(message, ON_FAILURE) for name, message in zip(names, messages)}


def notified_hosts(check: bool, units: Sequence[str]) -> dict[str, Any]:
    """Return the hosts that Monit, the units' `OnFailure=` and this host's mailer are set up to call."""
    monit = _texts_in_etc(MONIT_FILES)
    commands = re.findall(r"^[^#\n]*\bexec\s+(.*)", monit, re.MULTILINE)
    for handler in {name for names in _failure_handlers(units).values() for name in names}:
        commands += service_units.properties(handler, ["ExecStart"]).values()
    scripts = [_text_of(Path(path)) for command in commands for path in re.findall(r"/[\w./-]+", command)]
    called = "\n".join([*commands, *(text for text in scripts if text.startswith("#!"))])
    names = [*hosts_in_urls(called), *mail_servers(f"{monit}\n{_texts_in_etc(MAILER_FILES)}")]
    return {"hosts": list(dict.fromkeys(names))[:MAX_HOSTS]}


def hosts_in_urls(script: str) -> Iterator[str]:
    """Yield the host of each URL outside a script's comments. Pure."""
    for line in script.splitlines():
        if not line.lstrip().startswith("#"):
            yield from (name.lower() for name in _IN_URL.findall(line))


def mail_servers(settings: str) -> list[str]:
    """Return the servers to which Monit or a mailer passes its mail. Pure."""
    return ["".join(groups).lower() for groups in _MAIL_SERVER.findall(settings)]


def _texts_in_etc(patterns: Sequence[str]) -> str:
    return "\n".join(_text_of(path) for pattern in patterns for path in sorted(Path("/etc").glob(pattern)))


def _text_of(path: Path) -> str:
    with contextlib.suppress(OSError):
        if path.is_file() and path.stat().st_size <= MAX_FILE_BYTES:
            return path.read_text(encoding="utf-8", errors="replace")
    return ""
