# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A system must work again after the faults, and one that only promises to converge gets the time for it."""

from __future__ import annotations

import shutil

import pytest
import yaml
from own_project import call, cluster
from support import HERE

pytestmark = [pytest.mark.lab, pytest.mark.slow]
EVENTUAL = {"promise": "eventual", "final_read_timeout": "10s"}


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    folder = shutil.copytree(HERE / "subject", tmp_path_factory.mktemp("subject"), dirs_exist_ok=True)

    def run(options, status, **workload):
        scenario = {
            "name": "cut", "system": "tally", "duration": "5s", "recovery_wait": "8s", "options": options,
            "excuse_starvation": False, "workload": {"type": "set", "rate": 50, **workload},
            "conditions": [{"type": "partition", "shape": "alone", "nodes": ["n3"], "at": "2s", "for": "1.5s"}],
            "success_criteria": {"data_consistency": 1.0},
        }  # fmt: skip
        (folder / "cut.yml").write_text(yaml.safe_dump(scenario))
        call(folder, "reset")
        return " ".join(call(folder, "run", "cut.yml", status=status).split())

    (folder / "inventories/tally").rename(folder / "inventories/itally")
    with cluster(folder, "itally"):
        yield run


def test_a_correct_store_passes_with_all_its_nodes_checked(run):
    assert "not checked" not in run({}, 0)


@pytest.mark.parametrize(
    ("defect", "sentence"),
    [
        ("read_only", "No node of tally accepted a write 8 s after the end"),
        ("unavailable", "n3 still served no reads 8 s after the end"),
        ("stops_applying", "n3 still did not show a new write 8 s after the end"),
    ],
)
def test_a_store_that_does_not_recover_fails(run, defect, sentence):
    assert sentence in run({"defects": defect}, 10)


def test_a_correct_queue_gets_time_to_deliver(run):
    run({"delay": "1500ms"}, 0, **EVENTUAL)


def test_a_queue_that_is_still_delivering_is_unknown(run):
    assert "still arriving" in run({"delay": "13s"}, 11, **EVENTUAL)


@pytest.mark.parametrize(("defect", "sentence"), [("drops", "lost"), ("repeats", "more than once")])
def test_a_queue_that_drops_or_repeats_an_element_fails(run, defect, sentence):
    assert sentence in run({"delay": "200ms", "defects": defect}, 10, **EVENTUAL)
