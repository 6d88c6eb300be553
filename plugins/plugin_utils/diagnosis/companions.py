# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Why a unit runs without a program that starts with it. Pure."""

from __future__ import annotations

from . import places
from .diagnosis import Diagnosis
from .down_unit import DownUnit
from .remedies import packages, run_folder


def diagnose_missing_program(down: DownUnit, program: str, sentence: str) -> Diagnosis:
    """Explain a unit that lacks a program, as a `sentence` says. No setting of systemd restarts that."""
    if of_folder := run_folder.diagnose(down):
        folder = f"/run/{run_folder.missing_folder(down)}"
        of_folder.why = [sentence, f"Its log names {folder}, which no longer exists."]
        return packages.review(of_folder, down)
    return Diagnosis(
        title=f"{down.name} runs without {program}",
        cause=f"{down.name} lacks {program}",
        why=[sentence, "systemd watches only the main process of a unit."],
        log=down.first_error,
        where=places.of_failure(down.scene, down.node, down.unit),
    )
