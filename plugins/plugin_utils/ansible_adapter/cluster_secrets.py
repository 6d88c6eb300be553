# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where the secrets of a cluster come from, for all commands that load its inventory."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible import context
from ansible.parsing.dataloader import DataLoader

from ...module_utils.lab.paths import LabPaths
from ..cluster.twin_hosts import INPUTS, TwinLab
from ..images.container_secrets import container_secrets
from ..inputs.known_secrets import SecretSource
from ..inputs.secrets import marked_secrets, without_marked
from ..system.system_model import System
from ..users_ansible.secret_sources import (
    secrets_in_environment,
    secrets_in_plain_files,
    secrets_in_vaults,
    without_comments,
)
from .url_values import own_variable_files, own_vault_passwords
lazy from ..twin import handover
lazy from ..twin.inputs import stored
lazy from ..twin.secrets import site_secrets


@dataclass(frozen=True, eq=False)
class ClusterSecrets:
    """A cluster with its `files`, `cluster.yml` first. `lab` is that of a twin, and not of its copy."""

    files: Sequence[Path]
    hosts: Sequence[Mapping[str, Any]]
    systems: Collection[System]
    loader: DataLoader
    twin: TwinLab | None = None
    lab: LabPaths | None = None

    @property
    def source(self) -> SecretSource:
        """The source, which reads nothing before it is needed."""
        return SecretSource(self._values, self._public, self._stamp)

    def _values(self) -> Iterator[str]:
        own_files = own_variable_files(self.files[0])
        yield from secrets_in_environment(os.environ)
        yield from secrets_in_vaults(own_files, own_vault_passwords(self.loader))
        yield from secrets_in_plain_files({*own_files, *self.files})
        yield from marked_secrets("\n".join(context.CLIARGS.get("extra_vars") or ()))
        for system in self.systems:
            yield from container_secrets(system.containers) if system.containers else ()
        if self.twin and self.lab and self._stamp() and (inputs := stored(self.lab.secrets)):
            yield from site_secrets(self.twin, inputs)
        if self.twin and (diff := handover.own_folder()):
            yield from handover.shared_secrets(diff.parent)

    def _stamp(self) -> int:
        """Return when a twin has last read its inventory and unlocked its vault; 0 if it has not."""
        with contextlib.suppress(OSError):
            return (self.lab.secrets / INPUTS).stat().st_mtime_ns if self.lab else 0
        return 0

    def _public(self) -> str:
        """Return what the testbed's files state, and the names and addresses that follow from them."""
        texts = [without_marked(without_comments(path)) for path in self.files]
        for host in self.hosts:
            variables = host["vars"]
            texts += [host["name"], *host["groups"], str(variables.get("testbed_address"))]
            texts += variables.get("testbed_units", ())
        return "\n".join(texts)
