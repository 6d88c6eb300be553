# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare the checkers with brute-force judges, and the names of anomalies with those that were planted."""

from __future__ import annotations

from collections import Counter

from ansible_collections.foundation.testbed.tests.support.agreement import COMPARISONS
from ansible_collections.foundation.testbed.tests.support.named_anomalies import PLANTED, is_named


def main(histories: int = 100_000, plantings: int = 3_000) -> None:
    """Print how often each checker is right; exit with the first seeds for which one is wrong."""
    wrong = {}
    for name, compare in COMPARISONS.items():
        pairs = list(map(compare, range(histories)))
        seeds = wrong[name] = [seed for seed, (checker, judge) in enumerate(pairs) if checker != judge]
        verdicts = dict(Counter(judge for _checker, judge in pairs))
        print(f"{name}: agrees on {histories - len(seeds)} of {histories}; valid: {verdicts}", flush=True)
    for name, anomaly in PLANTED:
        title = f"{name}, {anomaly}"
        seeds = wrong[title] = [seed for seed in range(plantings) if not is_named(name, anomaly, seed)]
        print(f"{title}: named in {plantings - len(seeds)} of {plantings}", flush=True)
    if any(wrong.values()):
        raise SystemExit(
            "\n".join(f"{name}: wrong for seeds {seeds[:5]}" for name, seeds in wrong.items() if seeds)
        )
