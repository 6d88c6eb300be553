# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How many examples an expensive test tries."""

from __future__ import annotations

import os


def examples(quick: int, thorough: int) -> int:
    """Return the number for `make test` or for `make test-all`, whichever is running."""
    return thorough if os.environ.get("HYPOTHESIS_PROFILE") == "thorough" else quick
