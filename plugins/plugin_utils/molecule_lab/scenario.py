# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The Molecule scenario that a step belongs to, and the files that it names."""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import yaml

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among
from ..inputs.source_file import key_lines
from ..inputs.validation import Source
from .description import LabKeys, parse_keys

PLACEHOLDER = "_molecule_step.yml"
"""The playbook that the driver gives Molecule for its own steps."""


@dataclass(frozen=True)
class MoleculeScenario:
    """One folder with a `molecule.yml`. `config` is that file as Molecule has merged and interpolated it."""

    name: str
    folder: Path
    project: Path
    ephemeral: Path
    config: Mapping[str, Any]

    @classmethod
    def of(cls, environment: Mapping[str, str]) -> MoleculeScenario:
        """Return the scenario that Molecule describes in the environment of a step."""
        return cls(
            name=environment["MOLECULE_SCENARIO_NAME"].replace("/", "--"),
            folder=Path(environment["MOLECULE_SCENARIO_DIRECTORY"]).resolve(),
            project=Path(environment["MOLECULE_PROJECT_DIRECTORY"]).resolve(),
            ephemeral=Path(environment["MOLECULE_EPHEMERAL_DIRECTORY"]),
            config=yaml.safe_load(Path(environment["MOLECULE_FILE"]).read_bytes()),
        )

    @property
    def testbed_id(self) -> str:
        """The lab's id. Scenarios of one project share a lab exactly if they share Molecule's state."""
        return "mo" + hashlib.sha256(os.fsencode(f"{self.project}\0{self.ephemeral}")).hexdigest()[:9]

    @property
    def runs(self) -> Path:
        """The folder for reports and logs, which outlives the lab."""
        return self.project / "runs" / "molecule" / self.name

    @cached_property
    def source(self) -> Source:
        """The scenario's `molecule.yml`, for errors."""
        file = self.folder / "molecule.yml"
        lines = {}
        with contextlib.suppress(yaml.YAMLError):  # it may be valid only after Molecule's interpolation
            lines = key_lines(file.read_text(encoding="utf-8"))
        return Source(self._shown(file), lines)

    @cached_property
    def keys(self) -> LabKeys:
        """The description of the lab; raises InputError."""
        return parse_keys(self.config, self.source)

    def playbook(self, step: str) -> Path:
        """Return where Molecule looks for the user's playbook of a step."""
        return self.folder / str(self.config["ansible"]["playbooks"][step])

    @property
    def roles(self) -> list[Path]:
        """The folders that may have the system."""
        return [folder / "roles" for folder in self._homes]

    @property
    def _homes(self) -> list[Path]:
        """The folders that may have `roles/` and `scenarios/`, the nearest first."""
        return list(dict.fromkeys([self.folder, self.folder.parent, self.project]))

    def check(self) -> None:
        """Raise InputError if a setting or a playbook could not take effect."""
        driver = self.keys.driver
        problems = []
        own_steps = ["create", "destroy", "side_effect"] if driver.side_effect else ["create", "destroy"]
        for step in own_steps:
            if self.playbook(step).exists():
                given = self._shown(self.playbook(step))
                problems.append(
                    Mistake(
                        f"ansible.playbooks.{step}",
                        given=given,
                        allowed="none, as the driver takes this step",
                    )
                )
        if (backend := self.config["ansible"]["executor"]["backend"]) != "ansible-playbook":
            problems.append(
                Mistake("ansible.executor.backend", given=str(backend), allowed="ansible-playbook")
            )
        if driver.system and (problem := self._system_problem(driver.system)):
            problems.append(problem.under("driver.system"))
        if problems:
            raise self.source.refused(problems)

    def _system_problem(self, name: str) -> Mistake | None:
        roles = [file.parent for folder in self.roles for file in folder.glob("*/system.yml")]
        matches = sorted({self._shown(role.resolve()) for role in roles if role.name == name})
        if len(matches) > 1:
            given = f"{name!r}, which is both {matches[0]} and {matches[1]}"
            return Mistake(given=given, allowed="one system of a name")
        if not matches:
            wanted = self._shown(self.roles[0] / name / "system.yml")
            return not_among("", name, {role.name for role in roles}, advice=f"{wanted} does not exist")
        return None

    def fault_scenario(self, argument: Path, key: str = "scenario") -> Path | None:
        """Return the testbed's scenario for an argument of `side_effect`; None if that is a playbook.

        Molecule makes a path of every argument. Raises InputError, for the `key` that has the argument.
        """
        name = os.path.relpath(argument, self.folder)
        if argument.name == PLACEHOLDER:
            key = "driver.side_effect"
            name = self.keys.driver.side_effect or ""
            if not name:
                raise self.source.refused(
                    Mistake(key, "is required but missing, as a side_effect names no scenario")
                )
        elif argument.is_file():
            return None
        files = {file.stem: file for home in reversed(self._homes) for file in home.glob("scenarios/*.yml")}
        if name not in files:
            wanted = self._shown(self.folder / "scenarios")
            raise self.source.refused(not_among(key, name, files, advice=f"that is, a scenario in {wanted}/"))
        if not self.keys.driver.system:
            raise self.source.refused(
                Mistake("driver.system", f"is required but missing, as {name} needs a system")
            )
        return files[name]

    def all_fault_scenarios(self) -> list[Path]:
        """Return the testbed's scenarios that the driver or any sequence names; raises InputError."""
        files = [self.fault_scenario(Path(PLACEHOLDER))] if self.keys.driver.side_effect else []
        sequences = {
            key: steps for key, steps in self.config["scenario"].items() if key.endswith("_sequence")
        }
        for key, steps in sequences.items():
            for place, step in enumerate(steps):
                action, *names = step.split(" ")
                if action == "side_effect":
                    files += [
                        self.fault_scenario(self.folder / name, f"scenario.{key}[{place}]") for name in names
                    ]
        return list(dict.fromkeys(filter(None, files)))

    def _shown(self, path: Path) -> str:
        return os.path.relpath(path, self.project)
