# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Put older certificates in the place of a twin's own, and take them out again."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from typing import Annotated

from pydantic import BaseModel, Field

from ....records.site_map import Text
from ....twin.stand_in_server.authority import Issuer, end_of
from .certificates import SiteCertificate, as_text, parse_certificate
from .job_runner import JobRunner


class _Replaced(BaseModel):
    paths: Annotated[list[Text], Field(max_length=1000)]


class Aging:
    """The versions of one certificate, each with an `aged` one that has some time `left`.

    Its methods raise Stopped.
    """

    def __init__(self, runner: JobRunner, issuer: Issuer, certificate: SiteCertificate, left: timedelta):
        self._runner = runner
        self._paths = certificate.paths
        self.aged: dict[str, str] = {}
        self._older_s: dict[str, int] = {}
        for version in certificate.versions:
            if parsed := parse_certificate(version):
                aged = issuer.aged(parsed, left)
                text = self.aged[version] = as_text(aged)
                end = end_of(parsed.serial_number)
                aged_end = end_of(aged.serial_number)
                self._older_s[version] = round((end - aged_end).total_seconds()) if end and aged_end else 0
                self._older_s[text] = -self._older_s[version]

    def apply(self) -> None:
        """Age the certificate in all its files."""
        self._swap(self.aged)

    def undo(self) -> dict[str, list[str]]:
        """Restore what has not been renewed, or the next certificate's jobs would order it.

        Returns those files, by host.
        """
        return self._swap({aged: version for version, aged in self.aged.items()})

    def _swap(self, swaps: Mapping[str, str]) -> dict[str, list[str]]:
        question = {"replacements": swaps, "older_s": {old: self._older_s[old] for old in swaps}}
        return {
            host: self._runner.ask(
                host, "replace_certificates", {**question, "paths": paths}, _Replaced
            ).paths
            for host, paths in self._paths.items()
        }
