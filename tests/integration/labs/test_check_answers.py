# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Checks that could not have failed do not pass: real psql and mariadb, assertions, and a command load."""

from __future__ import annotations

import importlib.metadata
import shutil
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, write_image
from judging import assert_judged, judgements, last_results
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
POSTGRES = "/usr/lib/postgresql/*/bin/postgres -D /etc/postgresql/*/main -c ssl=off -c hba_file=/app/hba"
GOOD = "SELECT 1 FROM (SELECT 1) t WHERE char_length('café') <> 4"
KILL = {
    "type": "process", "action": "kill", "hold": True, "nodes": ["server", "pg"], "max_down": 2,
    "at": "3s", "for": "2s",
}  # fmt: skip
HEARD = {"the SDK is heard", "a program without an SDK is heard", "a user other than root is heard"}


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """A running project with two databases, and a server whose image has Antithesis's native library."""
    folder = tmp_path_factory.mktemp("answers")
    write_image(folder / "all.tar", debian_layers("postgresql", "mariadb-server"))
    shutil.copytree(ROOT / "tests/integration/images/answering", folder / "app")
    for part in Path(importlib.metadata.distribution("antithesis").locate_file("")).glob("antithesis*"):
        shutil.copytree(part, folder / "app" / part.name)
    (folder / "app/hba").write_text("host all all all trust\n")
    library = next(Path("/usr/lib").glob("*/libz.so.1")).resolve()  # the SDK takes any library that loads
    shutil.copy(library, folder / "library.so")
    same = {"image": "docker-archive:all.tar", "volumes": ["./app:/app:ro"]}
    services = {
        "server": same | {
            "command": "python3 /app/server.py", "user": "nobody",
            "volumes": ["./app:/app:ro", "./library.so:/usr/lib/libvoidstar.so:ro"],
        },
        "pg": same | {
            "command": ["sh", "-c", f"exec {POSTGRES}"], "user": "postgres", "tmpfs": ["/run/postgresql"],
        },
        "maria": same | {
            "command": "mariadbd --user=root --skip-grant-tables", "tmpfs": ["/run/mysqld"],
            "volumes": ["./app:/usr/bin/psql:ro"],  # hides psql, which a query would prefer
        },
    }  # fmt: skip
    (folder / "compose.yaml").write_text(yaml.safe_dump({"services": services}))
    call(folder, "new", "answers", "--compose", "compose.yaml", "--load", "true")
    edit(folder / "inventories/answers/cluster.yml", testbed_id="answers", subnet="10.101.1.0/24")
    edit(folder / "roles/answers/system.yml", antithesis=True, chain_episodes=False)
    edit(
        folder / "scenarios/answers_killed.yml",
        duration="12s",
        recovery_wait="8s",
        excuse_starvation=False,
    )
    with cluster(folder, "answers"):
        yield folder


def run(folder, status, bug="none", conditions=(KILL,), **checks):
    """Run the scenario; returns the results, and those of the checks by name."""
    none = {"always": {}, "eventually": {}, "sometimes": {}}
    edit(folder / "roles/answers/system.yml", load=f"curl -fsS -m 2 server/{bug}", **none | checks)
    edit(folder / "scenarios/answers_killed.yml", conditions=list(conditions))
    call(folder, "run", "answers_killed", status=status)
    results = last_results(folder)
    if bug in ("broken", "buffered"):
        call(folder, "reset", "--yes")
    return results, {check.name: check for check in results.named_checks}


def in_both(query):
    return {name: {"in": name, "sql": query} for name in ("pg", "maria")}


def test_a_correct_system_passes_and_shows_the_errors_that_its_fault_explains(project):
    sometimes = {
        "a restart": {"http": "http://server/restarts"},
        "a count of 1": {"in": "maria", "sql": "SELECT count(*) FROM (SELECT 1) t"},
        "a count of 0": {"in": "pg", "sql": f"SELECT count(*) FROM ({GOOD}) rows"},
        "no retries": {"http": "http://server/retries"},
        "false": "echo false",
    }
    always = in_both(f"-- a comment\nBEGIN; {GOOD}; {GOOD}; COMMIT") | {"up": "curl -fsS -o /dev/null server"}
    unpaid = {"paid": {"http": "http://server/unpaid", "within": "4s"}}
    results, checks = run(project, 0, "backlog", always=always, sometimes=sometimes, eventually=unpaid)
    unseen = {name for name, check in checks.items() if not check.is_seen}
    assert unseen == {"a count of 0", "no retries", "false"}
    assert checks.keys() >= HEARD
    assert checks["pg"].errors > 0
    assert any("curl" in text for text in checks["up"].error_texts)
    assert_judged(results, "named_checks", "pass", subject="up", doubt=Doubt.NOT_CHECKED)


def test_a_script_that_prints_a_violation_and_exits_with_1_has_not_held(project):
    script = "if curl -s server/twice | grep -q true; then echo order 7 is charged twice; exit 1; fi"
    results, checks = run(project, 11, "passing", conditions=(), always={"once": script})
    assert checks["once"].error_texts == ["exit status 1: order 7 is charged twice"]
    assert_judged(results, "named_checks", "unknown", subject="once")


def test_a_broken_system_fails_each_assertion_and_its_load_at_the_end(project):
    results, checks = run(project, 10, "broken")
    assert {name for name, check in checks.items() if check.verdict == "fail"} == HEARD
    assert [recovery.kind for recovery in results.recovery] == ["load fails"]


@pytest.mark.parametrize(
    ("query", "reason"),
    [
        (f"-- a comment {GOOD}", "no query ran"),
        (f"BEGIN; SELECT 'café' AS name; {GOOD}; COMMIT", "name / café"),
    ],
)
def test_a_query_that_never_ran_or_whose_first_result_has_rows_has_not_held(project, query, reason):
    results, _checks = run(project, 11, always=in_both(query))
    assert sum(reason in refusal.summary for refusal in judgements(results, "ending", "unknown")) == 2


def test_assertions_that_stay_in_a_buffer_make_the_run_unknown(project):
    results, _checks = run(project, 11, "buffered")
    assert_judged(results, "named_checks", "unknown")
