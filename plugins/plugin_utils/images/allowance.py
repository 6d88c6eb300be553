# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The limit on the unpacked size of an image."""

from __future__ import annotations

from dataclasses import dataclass

from ...module_utils.words import size

SETTING, DEFAULT_BYTES = "testbed_max_image_size", 32 * 2**30
LEAST_FILE_BYTES = 16 * 2**10
"""What even an empty file counts as, so that the limit also bounds the number of files."""


@dataclass
class Allowance:
    """A count of bytes that must not pass a limit."""

    limit: int
    used: int = 0

    def take(self, count: int) -> None:
        """Count bytes before they are read or written; raises ValueError."""
        self.used += count
        if self.used > self.limit:
            raise ValueError(f"it unpacks to more than {size(self.limit)}; to allow that, raise {SETTING}")
