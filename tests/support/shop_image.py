# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build a project's image from the packages of its Dockerfile, without Docker or a registry.

The project is `examples/shop`, or the folder that is given as the argument.
"""

from __future__ import annotations

import sys
from pathlib import Path

from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, write_image

SHOP = Path(__file__).resolve().parents[2] / "examples/shop"


def write_shop_image(folder: Path) -> None:
    """Write `image.tar` beside the Dockerfile in a folder."""
    packages = (folder / "Dockerfile").read_text(encoding="utf-8").partition(" -y ")[2].split()
    write_image(fresh := folder / "image.part", debian_layers(*packages))
    fresh.replace(folder / "image.tar")


if __name__ == "__main__":
    write_shop_image(Path(sys.argv[1]) if sys.argv[1:] else SHOP)
