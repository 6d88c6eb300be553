# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the figures in docs/figures.md (`make bench`)."""

from __future__ import annotations

import sys

from ansible_collections.foundation.testbed.tests.bench import (
    agreement,
    checker,
    compile,
    detection,
    episodes,
    faults,
    foundation,
    grid,
    histories,
    images,
    lab,
    layers,
    link,
    load,
    loop,
    overhead,
    report,
    scale,
    short,
    tracing,
    trading,
)

PARTS = {
    "agreement": agreement.main,
    "checker": checker.main,
    "compile": compile.main,
    "detection": detection.main,
    "episodes": episodes.main,
    "starts": lab.starts,
    "runs": lab.runs,
    "overhead": overhead.main,
    "cycles": lab.cycles,
    "faults": faults.main,
    "foundation": foundation.main,
    "grid": grid.main,
    "histories": histories.main,
    "images": images.main,
    "layers": layers.main,
    "link": link.main,
    "load": load.main,
    "loop": loop.main,
    "report": report.main,
    "scale": scale.main,
    "short": short.main,
    "tracing": tracing.main,
    "trading": trading.main,
}


def main(wanted: list[str]) -> int:
    """Measure the given parts, or all of them, and return the exit status."""
    unknown = sorted(set(wanted) - set(PARTS))
    if unknown:
        print(f"bench: given {unknown[0]!r}; allowed: {', '.join(PARTS)}", file=sys.stderr)
        return 12
    for name in wanted or PARTS:
        PARTS[name]()
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
