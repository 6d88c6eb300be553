# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether someone would be told of one fault, as an item of the rehearsal. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ......module_utils.services import short_name
from .....diagnosis.places import first_few, origin_line
from .....records.judgement import NOT_ALERTED
from .....records.origins import Origin
from .....records.rehearsal import Item, Status
from .....records.site_map import SiteMap
from .....twin.monitoring.alertmanager import Destination
from .fates import Doubt, Fate, File, Miss, Notice, Step


class Trial(NamedTuple):
    """One fault, and all that the monitors have made of it."""

    fault: str
    """A clause, such as `web2 is lost`."""
    hosts: Sequence[str]
    has_outage: bool
    fates: Sequence[Fate]


class Verdict(NamedTuple):
    """An item, and its words in a cell."""

    item: Item
    words: str


def verdict_on(trial: Trial, origins: Sequence[Origin], site_map: SiteMap) -> Verdict:
    """Return the first notice. Without any, an outage is a finding, unless the twin leaves a doubt."""
    notices = [fate for fate in trial.fates if isinstance(fate, Notice)]
    doubts = [fate.reason for fate in trial.fates if isinstance(fate, Doubt)]
    miss = max(
        (fate for fate in trial.fates if isinstance(fate, Miss)), key=lambda one: one.step, default=None
    )
    item = Item(name=trial.fault, status=Status.PASSED, sentence="", hosts=list(trial.hosts))

    def verdict(words: str, sentence: str, **fields: object) -> Verdict:
        own = {"sentence": f"When {trial.fault}, {sentence}.", **fields}
        return Verdict(Item.model_validate(item.model_dump() | own), words)

    if notices:
        return verdict(min(notices).words, f"a message reaches {min(notices).words}")
    if not trial.has_outage:
        seen = "no message is seen" if doubts else "nobody is told"
        return verdict(
            f"{'no message' if doubts else 'nobody'}, no outage", f"{seen}, and users see no outage"
        )
    if doubts or miss is None:
        reasons = [*doubts[:1], *([miss.cause] if miss and miss.step > Step.RULE else [])] or [
            "no monitor is left"
        ]
        return verdict("not checked", f"no message is seen: {'; '.join(reasons)}", status=Status.NOT_CHECKED)
    files = (
        [*_files_of_server(miss.refuser, miss.files[0].host, site_map), *miss.files]
        if miss.refuser
        else miss.files
    )
    return verdict(
        "nobody",
        f"users see an outage, and nobody is told: {miss.cause}",
        status=Status.FAILED,
        kind=NOT_ALERTED,
        title=miss.title,
        log=miss.log,
        where=first_few(line for file in files for line in _places(file, origins)),
    )


def settings_folder(host: str, unit: str) -> File:
    """Return the folder in which a unit probably has its settings."""
    return File(host, f"/etc/{short_name(unit).partition('@')[0].partition('-')[0]}/")


def _files_of_server(server: Destination, caller: str, site_map: SiteMap) -> Iterator[File]:
    """Yield the settings of the unit that listens on a server's port, if only one does."""
    ends = {one.end for one in site_map.listeners if one.port == str(server.port) and one.end.unit}
    is_local = server.host in ("localhost", "127.0.0.1", "::1")
    named = {end for end in ends if end.host == (caller if is_local else server.host)}
    if len(named or ends) == 1:
        yield from (settings_folder(end.host, end.unit) for end in named or ends)


def _places(file: File, origins: Sequence[Origin]) -> list[str]:
    """Return the tasks that have written a file, its whole folder, or the files in a folder."""
    written = [origin for origin in origins if origin.host == file.host and origin.verb == "wrote"]
    if file.path.endswith("/"):
        return [origin_line(origin) for origin in written if origin.name.startswith(file.path)]
    own = [origin for origin in written if origin.name == file.path]
    own = own or [origin for origin in written if file.path.startswith(f"{origin.name.rstrip('/')}/")]
    return [origin_line(origin) for origin in own[-1:]] or [f"{file.path} on {file.host}"]
