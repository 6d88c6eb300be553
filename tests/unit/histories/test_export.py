# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A history of the testbed that is exported as EDN and read again is the same."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.export import edn_lines
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import MODELS, read_any
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from hypothesis import given
from hypothesis import strategies as st

NUMBER = st.integers(0, 99)
NAME = st.sampled_from("abc")
STEP = st.tuples(st.just("append"), NAME, NUMBER) | st.tuples(st.just("r"), NAME, st.lists(NUMBER))
REGISTER_STEP = st.tuples(st.sampled_from("rw"), NAME, NUMBER)
# The operations of each model: what is sent, and what is returned.
VALUES: dict[str, dict[str, tuple[Any, Any]]] = {
    "register": {
        "read": (st.none(), NUMBER | st.none()), "write": (NUMBER, None),
        "cas": (st.tuples(NUMBER, NUMBER), None),
    },
    "set": {"add": (NUMBER, None), "elements": (st.none(), st.lists(NUMBER))},
    "queue": {"enqueue": (NUMBER, None), "dequeue": (st.none(), NUMBER | st.none())},
    "counter": {"increment": (st.none(), None), "count": (st.none(), NUMBER)},
    "unique_ids": {"new_id": (st.none(), NUMBER | st.text())},
    "lock": {"acquire": (NUMBER, None), "release": (NUMBER, None)},
    "bank": {
        "open": (st.dictionaries(NAME, NUMBER), None),
        "transfer": (st.tuples(NAME, NAME, NUMBER).map(list), None),
        "balances": (st.none(), st.dictionaries(NAME, NUMBER)),
    },
    "list_append": {"txn": (st.lists(STEP.map(list), min_size=1),) * 2},
    "rw_register": {"rw_txn": (st.lists(REGISTER_STEP.map(list), min_size=1),) * 2},
    "key_value": {"get": (st.none(), st.text()), "put": (st.text(), None), "append": (st.text(), None)},
    "registry": {"lookup": (st.none(), NUMBER | st.none()), "register": (NUMBER, None)},
}  # fmt: skip


@st.composite
def operations(draw: st.DrawFn, model: str) -> list[Operation]:
    """Return operations of different processes on two keys."""
    refusals = sorted(MODELS[model].refusals)
    history = []
    times = draw(st.lists(st.integers(0, 10**11), min_size=4, max_size=12, unique=True))
    for number, (one_ns, other_ns) in enumerate(zip(times[::2], times[1::2], strict=False)):
        f = draw(st.sampled_from(sorted(VALUES[model])))
        sent, answer = VALUES[model][f]
        outcome = draw(st.sampled_from(["ok", "fail", "info"]))
        start = min(one_ns, other_ns)
        end = None if outcome == "info" and draw(st.booleans()) else max(one_ns, other_ns)
        error = None if outcome == "ok" or end is None else draw(st.sampled_from(["timeout", *refusals]))
        history.append(
            Operation(
                "g0", number, number, "any", f, f"r0-{number % 2}",
                draw(answer if outcome == "ok" and answer is not None else sent), start, end, start,
                draw(st.sampled_from(["n1", None])), outcome, error, "main",
                outcome == "fail" and error in refusals,
            )
        )  # fmt: skip
    return sorted(history, key=lambda one: one.invoke_ns)


def seen(one: Operation) -> tuple[Any, ...]:
    """Return what an operation means; a list of a transaction has the key in its name."""
    key, value = one.key, one.value
    if one.f.endswith("txn"):
        key, value = "", [[f, name if "/" in name else f"{key}/{name}", item] for f, name, item in value]
    return one.f, key, value, one.invoke_ns, one.complete_ns, one.node, one.outcome, one.error, one.refused


@pytest.mark.parametrize("model", VALUES)
@given(data=st.data())
@pytest.mark.slow
def test_an_exported_history_is_read_again(tmp_path: Path, model: str, data: st.DataObject) -> None:
    history = data.draw(operations(model))
    path = tmp_path / "history.edn"
    path.write_text("\n".join(edn_lines(history, MODELS[model])), encoding="utf-8")
    assert [seen(one) for one in read_any(path, model).operations] == [seen(one) for one in history]


def test_the_export_is_as_jepsen_writes_it() -> None:
    def operation(number: int, process: int, f: str, value: Any, outcome: Any) -> Operation:
        return Operation(
            "g0", number, process, "any", f, "r0-1", value, 2 * number, 2 * number + 1, 0, "n1", outcome,
            "timeout" if outcome == "info" else None, "main",
        )  # fmt: skip

    history = [operation(1, 0, "add", 5, "info"), operation(2, 0, "elements", [5], "ok")]
    assert list(edn_lines(history, MODELS["set"])) == [
        '{:index 0, :time 2, :type :invoke, :process 0, :f :add, :node "n1", :value 5}',
        '{:index 1, :time 3, :type :info, :process 0, :f :add, :node "n1", :error "timeout", :value 5}',
        '{:index 2, :time 4, :type :invoke, :process 1, :f :read, :node "n1", :value nil}',
        '{:index 3, :time 5, :type :ok, :process 1, :f :read, :node "n1", :value [5]}',
    ]
