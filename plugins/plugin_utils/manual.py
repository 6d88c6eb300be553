# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where the manual is. Every installed copy of the testbed contains it."""

from __future__ import annotations

from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
CONTENTS = DOCS / "README.md"
UNKNOWN_GUIDE = DOCS / "guides/unknown.md"
HOST_IMAGES = DOCS / "reference/host-images.md"
MISTAKES_GUIDE = DOCS / "guides/mistakes.md"


def guide_lines(verdict: str) -> list[str]:
    """Return the terminal's line that names the guide to a verdict; only `unknown` has one."""
    return [f"guide   {UNKNOWN_GUIDE}"] if verdict == "unknown" else []
