# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the site into .cache/site/."""

from __future__ import annotations

import sys
from pathlib import Path

from .building import build
from .pages import BrokenSite

ROOT = Path(__file__).resolve().parents[2]

try:
    print(f"manual  {build(ROOT, ROOT / '.cache/site').as_uri()}")
except BrokenSite as error:
    sys.exit(str(error))
