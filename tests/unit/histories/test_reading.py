# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Histories of other tools are read as operations of the right model, or refused with file and line."""

from __future__ import annotations

import contextlib
import gzip
import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.edn import Keyword, write
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import read_any
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.jepsen import OPERATIONS
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import FIELDS
from ansible_collections.foundation.testbed.tests.support.history_files import done, edn, read
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st


def test_a_log_is_read(tmp_path: Path) -> None:
    lines = [
        "INFO  jepsen.core - Running test",
        "INFO  jepsen.util - 4\t:invoke\t:read\tnil",
        "INFO  jepsen.util - 1   :invoke :cas    [1 2]",
        "INFO  jepsen.util - 4\t:ok\t:read\tnil",
        "INFO  jepsen.util - 1   :fail   :cas    [1 2]",
        "INFO  jepsen.util - 1\t:invoke\t:write\t3",
        "INFO  jepsen.util - 1\t:info\t:write\t:timed-out",
        "2026-12-21 INFO [jepsen worker 1] jepsen.util: 6\t:invoke\t:write\t4",
    ]
    history = read(tmp_path, "\n".join(lines))
    assert (history.model, history.timed) == ("register", False)
    assert [(one.f, one.value, one.outcome, one.error, one.complete_ns) for one in history.operations] == [
        ("read", None, "ok", None, 4 * 10**9),
        ("cas", (1, 2), "fail", None, 5 * 10**9),
        ("write", 3, "info", "timed-out", 7 * 10**9),
        ("write", 4, "info", None, None),
    ]


def test_a_key_value_history_is_read(tmp_path: Path) -> None:
    lines = [
        '{:process 9, :type :invoke, :f :append, :key "0", :value "x 9 0 y"}',
        '{:process 2, :type :invoke, :f :get, :key "1", :value nil}',
        '{:process 2, :type :ok, :f :get, :key "1", :value ""}',
    ]
    history = read(tmp_path, "\n".join(lines))
    assert history.model == "key_value"
    assert [(one.f, one.key, one.value, one.outcome) for one in history.operations] == [
        ("append", "0", "x 9 0 y", "info"),
        ("get", "1", "", "ok"),
    ]


def test_times_and_independent_keys_of_jepsen_are_read(tmp_path: Path) -> None:
    """The nemesis is left out, and the file may be one vector of records."""
    text = """[#jepsen.history.Op{:index 0, :time 5, :type :invoke, :process 0, :f :cas, :value [7 [1 2]]}
     {:time 6, :type :info, :process :nemesis, :f :start, :value nil}
     {:time 7, :type :invoke, :process 1, :f :read, :value [8 nil]}
     {:time 8, :type :ok, :process 1, :f :read, :value [8 3]}
     {:time 9, :type :fail, :process 0, :f :cas, :value [7 [1 2]], :error [:refused "n1"]}]"""
    history = read(tmp_path, text)
    assert history.timed
    rows = [
        (one.f, one.key, one.value, one.invoke_ns, one.complete_ns, one.error) for one in history.operations
    ]
    assert rows == [("cas", "7", (1, 2), 5, 9, '[:refused "n1"]'), ("read", "8", 3, 7, 8, None)]


def test_events_took_place_in_the_order_of_the_file(tmp_path: Path) -> None:
    """Events on one line, or with equal times, are not concurrent: otherwise every history would pass."""
    for time in ("", ":time -1, ", ":time 7, "):
        events = (
            f"{{{time}:process 0, :type :{kind}, :f :write, :value 1}}" for kind in ("invoke", "ok") * 2
        )
        first, second = read(tmp_path, f"[{' '.join(events)}]").operations
        assert first.invoke_ns < first.complete_ns < second.invoke_ns < second.complete_ns


MODELS: dict[str, tuple[tuple[str, ...], list[tuple[str, Any]]]] = {
    "register": (("0 invoke cas [1 2]", "0 ok cas [1 2]"), [("cas", (1, 2))]),
    "set": (
        (*done("add", "1", "1"), *done("read", "nil", "#{1}"), *done("read", "nil", "nil")),
        [("add", 1), ("elements", [1]), ("elements", [])],
    ),
    "counter": ((*done("add", "1", "1"), *done("read", "nil", "1")), [("increment", None), ("count", 1)]),
    "queue": (
        (
            *done("enqueue", "1", "1"),
            "1 invoke dequeue nil",
            "1 fail dequeue nil",
            *done("drain", "nil", "[1]"),
        ),
        [("enqueue", 1), ("dequeue", None), ("dequeue", 1), ("dequeue", None)],
    ),
    "unique_ids": (done("generate", "nil", '"a"'), [("new_id", "a")]),
    "lock": (
        (*done("acquire", "nil", "nil"), *done("release", "nil", "nil"), *done("acquire", "nil", "nil")),
        [("acquire", "0/1"), ("release", "0/1"), ("acquire", "0/5")],
    ),
    "bank": (
        (*done("transfer", "{:from 0, :to 1, :amount 5}", "nil"), *done("read", "nil", "{0 5, 1 15}")),
        [("transfer", ["0", "1", 5]), ("balances", {"0": 5, "1": 15})],
    ),
    "rw_register": (
        done("txn", "[[:w :x 1] [:r 2 nil]]", "[[:w :x 1] [:r 2 nil]]"),
        [("rw_txn", [["w", "x", 1], ["r", "2", None]])],
    ),
    "list_append": (
        done("txn", "[[:append :x 1] [:r 2 nil]]", "[[:append :x 1] [:r 2 nil]]"),
        [("txn", [["append", "x", 1], ["r", "2", []]])],
    ),
}


@pytest.mark.parametrize("model", MODELS)
def test_the_operations_of_jepsen_reveal_their_model(tmp_path: Path, model: str) -> None:
    events, expected = MODELS[model]
    history = read(tmp_path, edn(*events))
    assert history.model == model
    assert [(one.f, one.value) for one in history.operations] == expected


def test_a_model_is_required_if_several_fit(tmp_path: Path) -> None:
    with pytest.raises(InputError, match="as bank, counter, register and set fit the operations read"):
        read(tmp_path, edn("0 invoke read nil"))
    assert read(tmp_path, edn("0 invoke read nil"), "register").model == "register"


def own_line(*parts: Any, generator: str = "g0", f: str = "write", value: Any = 1) -> str:
    kind, op, time_ns = parts
    return json.dumps([kind, generator, op, 0, "any", f, "r0-1", value, time_ns, time_ns, "n1", None, "main"])


def own(*lines: str) -> str:
    header = {"format": 1, "generator": "g0", "start_wall_ns": 0, "fields": list(FIELDS)}
    return "\n".join([json.dumps(header), *lines, ""])


def test_a_history_of_a_run_is_read(tmp_path: Path) -> None:
    history = read(tmp_path, own(own_line("invoke", 1, 10), own_line("ok", 1, 20)))
    assert (history.model, [one.value for one in history.operations]) == ("register", [1])


ONE = "0 invoke write 1"
MALFORMED = {
    "a wrong :type: given 'done'; allowed: fail, info, invoke, ok": (edn(ONE, "0 done write 1"), 2),
    "completes an operation that process 1 has not invoked": (edn(ONE, "1 ok write 1"), 2),
    "before that of line 1 has completed": (edn(ONE, ONE), 2),
    "is in no supported format: given 5": (f"{edn(ONE)}\n5", 2),
    "given 'red'; allowed: cas, read, write": (edn(ONE, "1 invoke red nil"), 2),
    "a value that cas cannot have: 5": (edn(ONE, "1 invoke cas 5"), 2),
    "is not EDN: there is an unexpected end": (edn(ONE)[:-1], 1),
    "must have a :time": (f"{edn(ONE)}\n{{:process 1, :type :invoke, :f :read, :time 5}}", 2),
    "below 2^62": (f"{{:type :invoke, :f :read, :process 1, :time 1}}\n"
    f"{{:type :ok, :f :read, :process 1, :time {2**63 - 1}}}", 2),
    "completes an operation at 4, before": (
        "{:process 1, :type :invoke, :f :read, :time 2000000000}\n{:process 1, :type :ok, :f :read, :time 4}",
        2,
    ),
    "is not an operation: process": ("x 0 :invoke :write 1\nx 0 :ok :write\n", 2),
    "a value that is not EDN": ("x 0 :invoke :write 1\nx 0 :ok :write [1\n", 2),
    "is not JSON: Unterminated": ('[{"process": 0, "type": "invoke", "f": "read"},\n{"process": 0, "ty', 2),
    "given a map with the keys ['op']": ('{"op": "read"}', 1),
    "need a :process": ("{:type :invoke, :f :read}\n{:type :invoke, :f :read}", 2),
    "a key without a value": (edn(ONE, "0 ok write 1", "0 invoke write {1}"), 3),
    "is not JSON": (own(own_line("invoke", 1, 10), '["ok", ', own_line("ok", 1, 20)), 3),
    "is incomplete": (own(own_line("invoke", 1, 10))[:-9], 2),
}  # fmt: skip


@pytest.mark.parametrize("problem", MALFORMED)
def test_a_malformed_file_gets_one_error_with_its_line(tmp_path: Path, problem: str) -> None:
    text, line = MALFORMED[problem]
    with pytest.raises(InputError) as caught:
        read(tmp_path, text, "register")
    (error,) = caught.value.problems
    assert error.startswith(f"{tmp_path / 'history'}, line {line}: ")
    assert problem in error


def test_a_file_without_operations_is_refused(tmp_path: Path) -> None:
    for text in ("", "{:process :nemesis, :type :info, :f :start}"):
        with pytest.raises(InputError, match="contains no operation"):
            read(tmp_path, text)


def test_a_truncated_or_too_large_file_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "history.edn.gz"
    path.write_bytes(
        gzip.compress(edn(*[f"{process} invoke read nil" for process in range(999)]).encode())[:-20]
    )
    with pytest.raises(InputError, match="ended before"):
        read_any(path)
    monkeypatch.setattr(
        "ansible_collections.foundation.testbed.plugins.plugin_utils.histories.source.MAX_BYTES", 9
    )
    with pytest.raises(InputError, match="is larger than the limit of 9"):
        read(tmp_path, edn(ONE))


def test_a_history_beside_its_plan_has_the_plans_workload(tmp_path: Path) -> None:
    folder = write_run(tmp_path / "run", Shape(rate_per_s=50.0))
    history = read_any(folder / "history.jsonl.gz")
    assert history.model == "register" and len(history.operations) > 100
    with pytest.raises(InputError, match="contains no operation"):
        read_any(folder / "history.jsonl.gz", "set")


EVENTS = st.fixed_dictionaries(
    {"process": st.integers(0, 2) | JSON, "type": st.sampled_from(["invoke", "ok", "fail", "info"]) | JSON},
    optional={
        "f": st.sampled_from([name for names in OPERATIONS.values() for name in names]) | JSON,
        "value": JSON, "time": st.integers(0, 99) | JSON, "key": JSON, "error": JSON, "node": JSON,
    },
)  # fmt: skip


@given(st.lists(EVENTS, max_size=6), st.sampled_from(["", *OPERATIONS]))
def test_any_events_are_read_or_refused(tmp_path: Path, events: list[dict[str, Any]], model: str) -> None:
    lines = (write({Keyword(name): value for name, value in event.items()}) for event in events)
    with contextlib.suppress(InputError):
        read(tmp_path, "\n".join(lines), model)


ROWS = st.lists(st.lists(JSON, min_size=13, max_size=13) | JSON, max_size=4)


@given(st.binary(max_size=20) | ROWS.map(lambda rows: own(*map(json.dumps, rows)).encode()))
def test_any_file_is_read_or_refused(tmp_path: Path, data: bytes) -> None:
    (tmp_path / "history").write_bytes(data)
    with contextlib.suppress(InputError):
        read_any(tmp_path / "history")
