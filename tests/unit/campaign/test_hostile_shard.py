# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A merge treats a shard like a node: it reads checked data, and renders every page itself."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import (
    merging,
    publish,
    shard,
    words,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.tests.support.stored_campaigns import ARCHIVES, unpack
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

OUTSIDE = "a line of a file outside the shard"
HOSTILE = "a\n::error::b\r\x1b[31m\x1b]0;c\x07\u202e\ud800"


@pytest.fixture(autouse=True)
def first(tmp_path, monkeypatch):
    """The folder of the shard whose finding is chosen."""
    monkeypatch.chdir(unpack(ARCHIVES[0], tmp_path))
    Path("outside").mkdir()
    Path("outside/secret.log").write_text(OUTSIDE)
    return min(Path("shards").iterdir())


@pytest.fixture
def records(first):
    return next(first.glob("records/*"))


def change(path, **keys):
    path.write_text(json.dumps(json.loads(path.read_text()) | keys))


def merge():
    """Return what a merge shows, and the text of each file that it writes."""
    shown = []
    merging.merge(["shards"], Path("out/runs"), Path("out/findings"), shown.append)
    paths = [path for path in Path("out").rglob("*") if path.is_symlink() or not path.is_dir()]
    assert not any(path.is_symlink() for path in paths)
    return "\n".join(shown), {path: path.read_text(errors="replace") for path in paths}


def refusal():
    with pytest.raises(InputError) as raised:
        merge()
    assert not Path("out").exists() and len(raised.value.problems) == 1
    return str(raised.value)


def test_links_and_special_files_are_left_out_with_a_warning(records):
    (records / "logs/n1/linked.log").symlink_to(Path("outside/secret.log").resolve())
    (records / "logs/n9").symlink_to(Path("outside").resolve())
    (records.parent / "void-linked").symlink_to(Path("outside").resolve())
    os.mkfifo(records / "probes.jsonl")
    shown, files = merge()
    assert "warning: Shard 1: links and special files were left out" in shown
    assert not any(OUTSIDE in text for text in files.values())


@pytest.mark.parametrize("name", ["campaign.json", "records", "records/*", "records/*/scenario.yml"])
def test_a_link_in_place_of_what_a_finding_needs_is_refused(first, name):
    (path,) = first.glob(name)
    path.symlink_to(Path(shutil.move(path, "outside")).resolve())
    assert "copy the whole folder of the shard" in refusal()


def test_a_plan_cannot_name_a_log_outside_its_run(records):
    logs = {"nodes": [str(Path("outside").resolve())], "units": ["secret"], "errors": ["line"]}
    change(records / "plan.json", logs=logs)
    assert "logs.nodes[0]" in read_run(records).problems[0] and not read_run(records).log_errors


def test_the_pages_of_a_shard_are_rendered_again(records):
    for name in ("report.html", "other.html", "summary.md"):
        (records / name).write_text("<script>from the shard</script>")
    change(records / "run.json", command="from the shard", warnings=["<script>a warning</script>"])
    _shown, files = merge()
    assert not any("from the shard" in text for text in files.values())
    (page,) = (text for path, text in files.items() if path.match("findings/*.html"))
    assert "acknowledged writes were lost" in page and "&lt;script&gt;a warning" in page


@pytest.mark.parametrize("damage", ["wrong results", "endless"])
def test_a_report_that_cannot_be_rendered_costs_no_finding(records, monkeypatch, damage):
    if damage == "endless":
        monkeypatch.setattr(merging, "RENDERING_S", 0.1)
        monkeypatch.setattr(publish, "write_report", lambda _records: sum(iter(int, 1)))
    change(records / "results.json", verdict=HOSTILE)
    shown, files = merge()
    assert "is left out, as it" in shown and shown.replace("\n", "").isprintable()
    assert [path.suffix for path in files if path.parent.name == "findings"] == [".yml"]


def test_the_command_to_copy_has_the_inventory_as_one_word(first):
    change(first / "campaign.json", inventory="-i $(id)`id`;id")
    command = next(line for line in merge()[0].splitlines() if "run it" in line)
    assert command.endswith(f"-i {shlex.quote('$(id)`id`;id')}")


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        ({"inventory": "-i a; id"}, "inventory: given '-i a; id'; allowed: -i and one name or path"),
        ({"early_status": 0}, "early_status: given 0"),
        ({"of_shards": 10**12}, "of_shards: given 1000000000000"),
        ({"shards": [1, 2]}, "shards: given [1, 2]; allowed: one"),
        ({"totals": {"busy": 1}}, "totals.busy: given 1"),
        ({"findings": []}, "findings: given none"),
        ({"scenario": "../up"}, "scenario: given '../up'"),
        ({"notes": ["x" * shard.MOST_TEXT_BYTES]}, "allowed: at most 4194304"),
    ],
)
def test_impossible_results_are_refused_before_anything_is_written(first, keys, problem):
    change(first / "campaign.json", **keys)
    assert problem in refusal()


def test_a_certificate_with_more_runs_than_a_test_can_weigh_is_refused(first):
    (finding,) = json.loads((first / "campaign.json").read_text())["findings"]
    change(first / "campaign.json", findings=[finding | {"rate": {"failed": 10**6, "runs": 10**7}}])
    assert "findings[0].rate: given" in refusal()


@pytest.mark.parametrize(
    "text",
    [
        "[]",
        "{system: a, conditions: [1]}",
        '{"system": "\\ud800"}',
        "a: &a [*a]",
        pytest.param(f"a: 0x{'f' * 5000}", id="endless number"),
    ],
)
def test_a_finding_without_a_scenario_is_refused(records, text):
    (records / "scenario.yml").write_text(text)
    assert "scenario.yml:1: " in refusal()


def test_records_past_the_limit_are_refused_without_being_read(records):
    os.truncate(records / "samples.jsonl", 2**33)
    assert "given too much" in refusal()


def test_folders_without_end_are_refused(first):
    subprocess.run(["mkdir", "-p", "records/" + "d/" * 2100], cwd=first, check=True)
    try:
        assert "a shard cannot be read" in refusal()
    finally:
        subprocess.run(["rm", "-r", first / "records/d"], check=True)


@pytest.mark.parametrize(("having", "taken"), [("12", "1"), ("1", "1"), ("2", "2")])
def test_the_records_of_an_inconclusive_cause_come_from_the_first_shard_that_has_them(having, taken):
    for number, folder in zip("12", sorted(Path("shards").iterdir()), strict=True):
        inconclusive = {"void": {"late": 1}, "void_reasons": {"late": "Why."}}
        change(folder / "campaign.json", totals={"episodes": 10**15, "searched": 1, **inconclusive})
        if number in having:
            (folder / "records/void-late").mkdir()
            (folder / "records/void-late/scenario.yml").write_text(number)
    assert [text for path, text in merge()[1].items() if path.parent.name == "void-late"] == [taken]


def test_the_name_of_a_folder_cannot_control_the_terminal(first):
    (first / "campaign.json").unlink()
    first.rename(first.with_name("a\x1b[2J\nb"))
    assert refusal().isprintable()


def test_no_text_of_a_shard_breaks_a_line_or_controls_the_terminal(first):
    (finding,) = json.loads((first / "campaign.json").read_text())["findings"]
    finding |= dict.fromkeys(("kind", "sentence", "file"), HOSTILE) | {"secrets": [HOSTILE]}
    finding["faults"][0]["words"] = HOSTILE
    totals = {"episodes": 1, "searched": 1, "void": {HOSTILE: 1}, "void_reasons": {HOSTILE: HOSTILE}}
    change(
        first / "campaign.json",
        title=HOSTILE,
        ended_early=HOSTILE,
        notes=[HOSTILE],
        findings=[finding],
        totals=totals,
    )
    shown, files = merge()
    texts = [
        text for path, text in files.items() if path.name == "summary.md" or path.match("findings/*.yml")
    ]
    for line in "\n".join([shown, *texts]).split("\n"):
        assert line.isprintable() and not line.startswith("::")
    assert len(texts) == 2 and "::error::" in shown


def places(data):
    for key in data if isinstance(data, dict) else range(len(data)) if isinstance(data, list) else ():
        yield data, key
        yield from places(data[key])


ODD = [
    None,
    True,
    -1,
    0,
    10**400,
    1e308,
    1e-320,
    float("nan"),
    float("inf"),
    "",
    HOSTILE,
    [],
    [0],
    {},
    {"a": -1},
]


@settings(max_examples=150, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(st.data())
def test_any_changed_value_gives_one_error_or_clean_pages(tmp_path, data):
    source = data.draw(st.sampled_from(sorted(Path("runs").iterdir())))
    content = json.loads((source / "campaign.json").read_text())
    parent, key = data.draw(st.sampled_from(list(places(content))))
    parent[key] = data.draw(st.sampled_from(ODD))
    (tmp_path / "campaign.json").write_text(json.dumps(content))
    try:
        summary = merging.merged({tmp_path: read_summary(tmp_path)})
    except InputError as error:
        assert len(error.problems) == 1
        return
    summary.write(tmp_path)
    assert "<script" not in publish.page(summary, tmp_path) and publish.junit_xml(summary, "f")
    assert (
        (words.terminal_text(summary, "f") + publish.markdown(summary, "f")).replace("\n", "").isprintable()
    )
