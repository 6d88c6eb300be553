# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One look at a running site. Hosts are not trusted."""

from __future__ import annotations

from typing import Annotated

from pydantic import BaseModel, Field

from ..records.site_map import Text
from ..twin.deployed_units import FailedUnit

MAX_ITEMS = 20_000
MISSING_PATH = "/foundation-testbed-no-such-page"
"""What a server answers for it stands for any path that it was not asked for."""
Texts = Annotated[list[Text], Field(max_length=MAX_ITEMS)]


class FileSight(BaseModel):
    """A file that a task has written, or that a job runs."""

    checksum: Text
    paths: Texts = []
    """What may be the paths of URLs in it."""
    words: Texts = []
    """The ports, addresses and hosts that it names."""


class Contents(BaseModel):
    """The packages with their versions, the main process of each service, and the files of one host."""

    packages: Annotated[dict[Text, Text], Field(max_length=MAX_ITEMS)] = {}
    pids: Annotated[dict[Text, int], Field(max_length=MAX_ITEMS)] = {}
    files: Annotated[dict[Text, FileSight], Field(max_length=MAX_ITEMS)] = {}


class JobSight(BaseModel):
    """A scheduled job. Its `checksum` covers its schedule and its files."""

    checksum: str
    is_of_site: bool
    """Whether the playbooks have defined it, and not a package."""
    mentions_acme: bool = False


class HostSight(Contents):
    """One host."""

    services: list[str] = []
    """Those that run because of the playbooks."""
    jobs: dict[str, JobSight] = {}
    listening: dict[int, str] = {}
    """The unit behind each TCP port; empty if that is not known."""
    logins: dict[str, bool] = {}
    """Whether each deploying user gets in by the host's own sshd."""


class ServerSight(BaseModel):
    """A port that speaks HTTP, under one `name`. Its `place` is a host or a floating address."""

    place: str = ""
    port: int = 0
    tls: bool = False
    name: str = ""
    answers: Annotated[dict[Text, list[tuple[int, Text]]], Field(max_length=MAX_ITEMS)] = {}
    """By path, each status with the target of its redirect. The status 0 stands for no answer."""
    linked: Texts = []
    """The paths to which its own pages lead, also those that were not asked for."""
    is_complete: bool = True
    """Whether it was asked for all paths that the files name or that earlier sights have."""
    certificate: Annotated[str, Field(max_length=2**15)] = ""
    is_trusted: bool = False


class MissingProgram(BaseModel):
    """A program that ran beside the main one of its unit in the base."""

    name: str
    words: str
    hosts: list[str]


class Sight(BaseModel):
    """The site at one moment."""

    hosts: dict[str, HostSight] = {}
    open_ports: dict[str, list[int]] = {}
    """By host or floating address, the ports that the observer reaches."""
    protocols: dict[str, str] = {}
    """For each `PLACE:PORT` that has ever been open: `http`, `https`, or nothing."""
    servers: list[ServerSight] = []
    errors: dict[str, str] = {}
    """By path, the last line that a server has logged about its failure."""
    failed_units: list[FailedUnit] = []
    missing_programs: list[MissingProgram] = []
    load_problem: str = ""
    """Why the site's own load fails."""

    @property
    def written_paths(self) -> list[str]:
        """The paths in the files of all hosts."""
        files = (file for host in self.hosts.values() for file in host.files.values())
        return list(dict.fromkeys(path for file in files for path in file.paths))
