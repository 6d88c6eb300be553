# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Damaged records never turn a failed run into a pass, nor a passed run into a failure.

The two runs in `runs/` were recorded on five containers with etcd and two observers. In one of them, clients
read stale data from an isolated member. HYPOTHESIS_PROFILE=thorough tries ten thousand kinds of damage.
"""

from __future__ import annotations

import gzip
import json
import random
import shutil
import zlib
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.tests.support.effort import examples
from ansible_collections.foundation.testbed.tests.support.small_run import judge
from ansible_collections.foundation.testbed.tests.support.synthetic_ledger import NODES
from hypothesis import example, given, settings
from hypothesis import strategies as st

EXAMPLES = examples(15, 10_000)
LINES = ("history.jsonl.gz", "ledger.jsonl", "samples.jsonl", "logs/n1/etcd.service.log")
FILES = ("plan.json", "run.json", "load.json", *LINES)
RUNS = Path(__file__).parent / "runs"
GENERATORS = ("observer1-0", "observer2-0")


def change(path, edit):
    value = json.loads(path.read_text())
    path.write_text(json.dumps(edit(value) or value))


def lines_of(path):
    data = path.read_bytes()
    return (gzip.decompress(data) if path.suffix == ".gz" else data).decode().splitlines(keepends=True)


def write_lines(path, lines):
    data = "".join(lines).encode()
    path.write_bytes(gzip.compress(data, 1) if path.suffix == ".gz" else data)


def history_of(run):
    return lines_of(run / "history.jsonl.gz")


def write_history(run, lines):
    write_lines(run / "history.jsonl.gz", lines)


def shift_clock(run, shift_ms):
    """Shift the second observer's clock, and record the same offset as measured before the run."""
    lines = history_of(run)
    begin = next(place for place, line in enumerate(lines) if line.startswith("{") and GENERATORS[1] in line)
    shifted = [json.loads(line) for line in lines[begin + 1 :]]
    for event in shifted:
        event[8], event[9] = event[8] + shift_ms * 10**6, event[9] + shift_ms * 10**6
    part = [lines[begin], *(json.dumps(event) + "\n" for event in shifted)]
    write_history(run, [*lines[:begin], *part])
    crc32 = zlib.crc32("".join(part).encode())
    change(run / "load.json", lambda load: load[1]["history"].update(crc32=crc32))
    offsets = {"observer1": 0.0, "observer2": float(shift_ms)}
    clocks = {"provider": "vm", "clock_offset_ms": offsets, "clock_error_ms": {}}
    change(run / "run.json", lambda record: record.update(clocks))


def cut_lines(run, cut):
    """Remove a section of a file."""
    name, begin, share = cut
    lines = lines_of(run / name)
    first = int(begin * len(lines))
    write_lines(run / name, lines[:first] + lines[first + int(share * len(lines)) + 1 :])


def thin_lines(run, seed):
    """Remove random completions."""
    rng = random.Random(seed)
    share = rng.random()
    lines = [
        line for line in history_of(run) if line[:9] in ('{"format"', '["invoke"') or rng.random() < share
    ]
    write_history(run, lines)


def remove_answers(run, kind):
    """Remove all completions of one type."""
    write_history(run, [line for line in history_of(run) if not line.startswith(f'["{kind}"')])


def remove_observer(run, name):
    """Remove everything that an observer recorded."""
    write_history(run, [line for line in history_of(run) if f'"{name}"' not in line])
    change(run / "load.json", lambda load: [own for own in load if own["generator"] != name])


def remove_node(run, name):
    """Remove everything that a node recorded."""
    for path in (run / "ledger.jsonl", run / "samples.jsonl"):
        write_lines(path, [line for line in lines_of(path) if json.loads(line).get("node") != name])


def remove_file(run, name):
    (run / name).unlink()


DAMAGES = st.tuples(
    st.none() | st.tuples(st.just(shift_clock), st.integers(-240, 240)),
    st.lists(
        st.tuples(st.just(cut_lines), st.tuples(st.sampled_from(LINES), st.floats(0, 1), st.floats(0, 1)))
        | st.tuples(st.just(thin_lines), st.integers(0, 10**6))
        | st.tuples(st.just(remove_answers), st.sampled_from(["ok", "fail", "info"]))
        | st.tuples(st.just(remove_observer), st.sampled_from(GENERATORS))
        | st.tuples(st.just(remove_node), st.sampled_from(NODES)),
        max_size=2,
    ),
    st.none() | st.tuples(st.just(remove_file), st.sampled_from(FILES)),
).map(lambda drawn: [damage for damage in (drawn[0], *drawn[1], drawn[2]) if damage])


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    folders = {verdict: tmp_path_factory.mktemp(verdict) for verdict in ("pass", "fail")}
    for verdict, folder in folders.items():
        shutil.unpack_archive(RUNS / f"{verdict}.tar.xz", folder)
    return folders


@pytest.mark.parametrize("verdict", ["pass", "fail"])
def test_without_damage_the_verdict_is_right(runs, verdict):
    results = judge(runs[verdict])
    assert results.verdict == verdict, results.reasons


@settings(max_examples=EXAMPLES)
@given(verdict=st.sampled_from(["pass", "fail"]), damages=DAMAGES)
@example(verdict="pass", damages=[(shift_clock, 240), (remove_file, "run.json")])
@example(verdict="pass", damages=[(remove_observer, GENERATORS[1])])
def test_damage_never_turns_a_verdict_into_its_opposite(runs, tmp_path_factory, verdict, damages):
    run = shutil.copytree(runs[verdict], tmp_path_factory.mktemp("damaged") / "run")
    for damage, how in damages:
        damage(run, how)
    results = judge(run)
    shutil.rmtree(run)
    assert {results.verdict, verdict} != {"pass", "fail"}, results.reasons
