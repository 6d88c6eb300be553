# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The settings of ready-made clients take effect at real servers: PostgreSQL behind PgBouncer, RabbitMQ."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
import yaml
from judging import assert_judged, last_results
from own_project import call, cluster
from support import ROOT, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
LAB = "iclients"
CLUSTER = {
    "plugin": "foundation.testbed.cluster", "testbed_id": LAB, "subnet": "10.82.38.0/24", "node_count": 2,
    "nodes": [{"name": "n1", "applications": ["postgres"]}, {"name": "n2", "applications": ["rabbitmq"]}],
}  # fmt: skip
KILL = {"type": "process", "action": "kill", "nodes": ["n2"], "at": "10s", "for": "2s", "max_down": 1}


def write_project(folder: Path) -> None:
    """Copy the examples, with PgBouncer in front of PostgreSQL."""
    shutil.copytree(ROOT / "examples", folder, dirs_exist_ok=True)
    (folder / "inventories" / LAB).mkdir(exist_ok=True)
    (folder / "inventories" / LAB / "cluster.yml").write_text(yaml.safe_dump(CLUSTER))
    system, tasks = folder / "roles/postgres/system.yml", folder / "roles/postgres/tasks/main.yml"
    pooled = {"packages": ["postgresql", "pgbouncer"], "ports": {"client": 6432}}
    system.write_text(yaml.safe_dump(yaml.safe_load(system.read_text()) | pooled))
    *deploy, wait = yaml.safe_load(tasks.read_text())
    pool = yaml.safe_load(Path(__file__).with_name("pgbouncer.yml").read_text())
    tasks.write_text(yaml.safe_dump([*deploy, *pool, wait]))


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("project")
    write_project(folder)
    with cluster(folder, LAB):
        yield folder


def run(project, system, workload, options, *conditions, status=0):
    """Run a scenario without failover clients, and return its output."""
    clients = [{"to": "each", "options": options}]
    scenario = {
        "name": system, "system": system, "duration": "40s" if conditions else "10s",
        "workload": {**workload, "clients": clients, "operation_timeout": "3s", "final_read_timeout": "120s"},
        "conditions": list(conditions), "success_criteria": {"data_consistency": 1},
    }  # fmt: skip
    (project / "scenario.yml").write_text(yaml.safe_dump(scenario))
    return call(project, "run", "-i", LAB, "scenario.yml", status=status)


def ask_postgres(project, sql):
    return call(project, "ssh", "-i", LAB, "n1", f"psql -U postgres -Atqc '{sql}'").splitlines()


@pytest.mark.parametrize(
    ("options", "level", "status"),
    [({}, "serializable", 0), ({"isolation": "read committed"}, "read committed", 10)],
)
def test_postgresql_behind_a_pool_runs_every_transaction_at_the_given_level(project, options, level, status):
    ask_postgres(project, "TRUNCATE lists")
    output = run(project, "postgres", {"type": "list_append", "users": 8, "keys": 3}, options, status=status)
    assert ask_postgres(project, "SELECT DISTINCT level FROM lists") == [level]
    assert f"isolation={level}" in output
    assert f"isolation={level}" in (project / "runs/latest/report.html").read_text()


# A classic queue forgets only its last few deliveries, so it takes many queues to be sure of a duplicate.
QUEUES = {"type": "queue", "rate": 75, "keys": 30, "operations_per_key": 10000}


def test_the_rabbitmq_example_delivers_each_message_once_after_a_kill(project):
    run(project, "rabbitmq", QUEUES, {}, KILL)
    load = record(project / "runs/latest", "results.json")["load"]
    assert load["answered"] < load["operations"]


def test_classic_queues_deliver_messages_again_after_a_kill(project):
    run(project, "rabbitmq", QUEUES, {"queue_arguments": {"x-queue-type": "classic"}}, KILL, status=10)
    assert_judged(last_results(project), "history", "fail", kind="duplicate")


def test_messages_that_a_queue_drops_are_still_found(project):
    mostly_enqueues = {**QUEUES, "mix": {"enqueue": 3, "dequeue": 1}}
    run(project, "rabbitmq", mostly_enqueues, {"queue_arguments": {"x-max-length": 5}}, status=10)
    assert_judged(last_results(project), "history", "fail", kind="lost")
