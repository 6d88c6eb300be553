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
CUT = {"type": "partition", "shape": "alone", "nodes": ["n3"], "at": "2s", "for": "1.5s"}
RUN, SEARCH = ["run"], ["search", "--budget=60s", "--labs=1"]
EVENTUAL = {"promise": "eventual", "final_read_timeout": "10s"}
WRITES_EVERYWHERE = {"clients": [{"to": "leader"}, {"to": "each", "mix": {"add": 1}}]}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = shutil.copytree(HERE / "subject", tmp_path_factory.mktemp("subject"), dirs_exist_ok=True)
    (folder / "inventories/tally").rename(folder / "inventories/itally")
    with cluster(folder, "itally"):
        yield folder


def output_of(folder, command, options, status, **workload):
    scenario = {
        "name": "cut", "system": "tally", "duration": "5s", "recovery_wait": "8s", "options": options,
        "excuse_starvation": False, "workload": {"type": "set", "rate": 50, **workload},
        "conditions": [CUT], "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    (folder / "cut.yml").write_text(yaml.safe_dump(scenario))
    return " ".join(call(folder, *command, "cut.yml", status=status).split())


def test_a_correct_store_passes_with_all_its_nodes_checked(folder):
    assert "not checked" not in output_of(folder, RUN, {}, 0)


def test_a_correct_store_whose_replicas_forward_writes_passes(folder):
    assert "not checked" not in output_of(folder, RUN, {"defects": "forwards"}, 0, **WRITES_EVERYWHERE)


@pytest.mark.parametrize(
    ("defects", "workload", "reason"),
    [
        ("skips", {}, "tally on n3 still differed from the other nodes"),
        ("locks", {}, "tally still took no writes"),
        ("forwards,stops_forwarding", WRITES_EVERYWHERE, "tally on n3 still took no writes"),
    ],
)
def test_a_defect_that_a_new_key_does_not_show_fails_the_run(folder, defects, workload, reason):
    assert reason in output_of(folder, RUN, {"defects": defects}, 10, **workload)


def test_a_correct_queue_gets_time_to_deliver(folder):
    output_of(folder, RUN, {"delay": "1500ms"}, 0, **EVENTUAL)


def test_a_queue_that_is_still_delivering_is_unknown(folder):
    assert "still arriving" in output_of(folder, RUN, {"delay": "13s"}, 11, **EVENTUAL)


@pytest.mark.parametrize(
    ("defect", "workload", "finding"),
    [
        ("read_only", {}, "no-writes"),
        ("unavailable", {}, "no-reads"),
        ("stops_applying", {}, "stuck-replica"),
        ("drops", EVENTUAL, "data-loss"),
        ("repeats", EVENTUAL, "duplicate"),
    ],
)
def test_a_search_with_the_default_faults_finds_each_defect(folder, defect, workload, finding):
    assert finding in output_of(folder, SEARCH, {"defects": defect}, 10, **workload)
