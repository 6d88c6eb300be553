# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A command means the same everywhere in `system.yml`, and shell syntax that will not act gets a warning."""

from __future__ import annotations

import random
import shlex
import time
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.agent import resetting
from ansible_collections.foundation.testbed.plugins.module_utils.agent.problems import TaskFailed
from ansible_collections.foundation.testbed.plugins.module_utils.checks.executing import Running, run_step
from ansible_collections.foundation.testbed.plugins.module_utils.faults.action import Action
from ansible_collections.foundation.testbed.plugins.module_utils.oci.entering import enter_words
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.campaign_lab import (
    reset_steps,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.draw import draw_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.shell_syntax import shell_warning
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory, write_system
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import SWEPT, space_of

pytestmark = pytest.mark.usefixtures("project")
ROOT = Path(__file__).resolve().parents[3]
PLACES = {
    "load": lambda command: {"load": command},
    "always.a": lambda command: {"always": {"a": command}},
    "reset[0]": lambda command: {"reset": [command]},
    "actions.a": lambda command: {"actions": {"a": command}},
    "recovery_step": lambda command: {"recovery_step": command},
}
SHELL = ["/bin/sh", "-c", "echo a b"]


def system_with(**keys):
    write_system(**{"load": "true", "workloads": [], **keys})
    return read_system("own")


def arguments_under(place, command):
    system = system_with(**PLACES[place](command))
    return (system.operator_commands | system.test_commands)[place].arguments


def inventory_with(**keys):
    system_with(**keys)
    return read_inventory()


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize(
    ("command", "arguments"),
    [
        ({"shell": "echo a b"}, SHELL),
        ({"command": {"shell": "echo a b"}}, SHELL),
        (["echo", "a b", 1], ["echo", "a b", "1"]),
        ({"command": ["echo", "a b"], "in": "n1"}, ["echo", "a b"]),
    ],
)
def test_a_shell_command_and_a_list_mean_the_same_in_every_place(place, command, arguments):
    assert arguments_under(place, command) == arguments


@pytest.mark.parametrize("place", PLACES)
def test_plain_text_has_a_shell_only_in_a_load_or_a_check(place):
    expected = SHELL if place in ("load", "always.a") else ["echo", "a", "b"]
    assert arguments_under(place, "echo a b") == expected


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize(
    ("command", "error"),
    [
        ({"shell": " "}, "shell: given ' '; allowed: a shell command"),
        ({"shell": ["ls"]}, "shell: given .*; allowed: a string"),
        ({"shell": "a", "command": "b"}, "given command and shell; allowed: one of command, shell"),
        ({"shel": "a"}, "unknown key.*did you mean 'shell'"),
        ({"shell": "a", "in": []}, "in: given"),
        ([], "given .*; allowed: a command"),
        (["a", None], "given .*; allowed: a command"),
        (7, "given 7; allowed: a command"),
    ],
)
def test_a_mistake_is_one_error_with_its_file_and_key(place, command, error):
    with pytest.raises(InputError, match=error) as raised:
        arguments_under(place, command)
    (problem,) = raised.value.problems
    assert "system.yml:" in problem and f": {place}" in problem


@pytest.mark.parametrize("place", ["reset[0]", "actions.a", "recovery_step"])
def test_an_unknown_node_is_refused_with_the_inventory(place, capsys):
    with pytest.raises(SystemExit):
        inventory_with(**PLACES[place]({"shell": "true", "in": "n3"}))
    assert f"{place}.in: given 'n3'; allowed: " in capsys.readouterr().err


def test_released_forms_give_the_same_inventory_variables():
    reset = ["rm -rf {{ data | default('/a b') }}", {"in_order": "up $HOME"}]
    node = inventory_with(reset=reset, recovery_step="help  'me'")["hostvars"]["n1"]
    assert node["testbed_reset"] == [reset[0], "up $HOME"]
    assert node["testbed_reset_in_order"] == ["up $HOME"]
    assert node["testbed_recovery_steps"] == {"own": "help  'me'"}
    assert system_with(recovery_step="").recovery_step is None


def test_a_step_runs_only_on_the_nodes_of_its_in():
    reset = [
        "stop $X",
        {"in_order": {"shell": "rm $X/*"}, "in": "n2"},
        {"command": "a {{ b | c }}d", "in": "n1"},
    ]
    variables = inventory_with(reset=reset, recovery_step={"shell": "a | b", "in": "n2"})
    stop, erase, templated = reset_steps(variables, cluster_view(variables))
    assert stop.commands == {"n1": ["stop", "$X"], "n2": ["stop", "$X"]}
    assert (erase.commands, erase.in_order) == ({"n2": {"argv": ["/bin/sh", "-c", "rm $X/*"]}}, True)
    assert templated.commands == {"n1": {"argv": ["a", "{{ b | c }}d"]}}
    recovery = [variables["hostvars"][node]["testbed_recovery_steps"] for node in ("n1", "n2")]
    assert recovery == [{}, {"own": "/bin/sh -c 'a | b'"}]


def test_a_step_in_a_service_waits_for_its_containers_and_enters_them():
    cluster = application(
        reset=[{"shell": "seed", "in": "app"}], recovery_step={"command": "fix", "in": "queue"}
    )
    variables = read_inventory(node_count=6)
    *_start, wait, seed, _settle = reset_steps(variables, cluster)
    assert [step["argv"][-1] for step in wait.commands.values()] == ["wait", "wait"]
    inside = {"argv": [*enter_words({}), "/bin/sh", "-c", "seed"]}
    assert seed.commands == {"app-1": inside, "app-2": inside}
    recovery = variables["hostvars"]["queue"]["testbed_recovery_steps"]["own"]
    assert shlex.split(recovery) == [*enter_words({}), "fix"]


def test_an_action_runs_only_in_the_service_of_its_in():
    cluster = application(actions={"flush": {"shell": "a | b", "undo": {"shell": "c; d"}, "in": "queue"}})
    action = {"type": "action", "name": "flush", "at": "1s", "for": "2s"}
    program = plan_for(cluster, conditions=[action | {"nodes": ["queue"]}]).faults[0].nodes["queue"]
    assert (program["command"][2], program["command"][-3:]) == ("enter", ["/bin/sh", "-c", "a | b"])
    assert program["undo"][-1] == "c; d"
    assert [variant.among for variant in Action.variants_for(cluster, "own")] == [["queue"]]
    with pytest.raises(InputError, match="given 'app-1'; allowed: queue, the `in` of the action"):
        plan_for(cluster, conditions=[action | {"nodes": ["app-1"]}])


def test_a_search_draws_an_action_only_on_the_nodes_of_its_in():
    action = SWEPT["actions"]["etcd"]["defragment"] | {"nodes": ["n2"]}
    space = space_of(cluster=SWEPT | {"actions": {"etcd": {"a": action}}}, search={"faults": ["action"]})
    assert {fault.nodes for seed in range(40) for fault in draw_plan(space, seed).faults} == {("n2",)}


def test_a_reset_expands_variables_only_in_plain_text(monkeypatch):
    monkeypatch.setenv("NAME", "outer")
    resetting.take_step(["touch", "$NAME"], [])
    resetting.take_step({"argv": ["/bin/sh", "-c", "NAME=inner; touch $NAME"]}, [])
    assert Path("outer").exists() and Path("inner").exists()
    with pytest.raises(TaskFailed, match=r"ended with status 127: .*no-such-program"):
        resetting.take_step(["no-such-program"], [])


def test_only_an_operators_command_leaves_its_children_running():
    script = "(sleep 0.3; touch $0) >/dev/null 2>&1 &"
    assert Running(["sh", "-c", script, "of-a-check"], 60).wait().status == 0
    assert run_step(["sh", "-c", script, "of-a-step"], 60).status == 0
    while not Path("of-a-step").exists():
        time.sleep(0.05)
    assert not Path("of-a-check").exists()


def test_a_step_that_takes_too_long_is_ended():
    assert run_step(["sleep", "60"], 0.1).words == "it took more than 0.1 s"


@pytest.mark.parametrize(
    ("command", "start"),
    [
        ("rm -rf /var/lib/kv/*", "`*` is not expanded"),
        ("rm /data/log.[0-9]", "`[0-9]` is not expanded"),
        ("echo 'SELECT 1' | psql", "`|` is only an argument"),
        ("stop && start", "`&&` is only an argument"),
        ("echo 3 >/proc/x", "`>` is only an argument"),
        ("curl http://a/?b=1; reboot", "`;` is only an argument"),
        ('kill "$(cat pid)"', "`$(` is not expanded"),
        ("ping $TESTBED_PEERS", "`$TESTBED_PEERS` is not expanded"),
        ("rm -rf ~/data", "`~` is not expanded"),
        ("rm -rf /data/{wal,snap}", "`{wal,snap}` is not expanded"),
        ("A=1 start", "`A=` sets no variable"),
        ("echo a\necho b", "`\\n` starts no new command"),
        ("sh -c 'a' | b", "`|` is only an argument"),
        (["rm", "/data/*"], "`*` is not expanded"),
        (["echo", "a", "|", "b"], "`|` is only an argument"),
    ],
)
def test_shell_syntax_without_a_shell_is_named(command, start):
    assert shell_warning(command).startswith(f"{start}, as this runs without a shell; write ")


@pytest.mark.parametrize(
    "command",
    [
        "sh -c 'rm /data/* && echo $A'",
        'bash -ec "echo $A"',
        "psql -c 'SELECT * FROM a;'",
        r"find /data -name *.log -exec rm {} ;",
        r"redis-cli keys \*",
        "curl http://[::1]/a?b=1&c=2",
        "rm -rf {{ data | default('/a') }}/wal",
        "start\n",
        ["psql", "-c", "SELECT * FROM a; SELECT 1 > 0"],
        ["find", "/", "-path", "/data/*", "-exec", "rm", "{}", ";"],
    ],
)
def test_what_is_meant_for_the_program_gets_no_warning(command):
    assert shell_warning(command) == ""


def test_variables_in_a_reset_get_no_warning_but_those_in_an_undo_do():
    system = system_with(
        reset=["rm -r $HOME/a ~/b"], actions={"a": {"command": "a", "undo": "rm -r $HOME/a"}}
    )
    assert [": actions.a.undo: `$HOME`" in warning for warning in system.shell_warnings] == [True]


@pytest.mark.parametrize("seed", range(5))
def test_any_text_can_be_scanned_quoting_silences_it_and_the_advice_is_the_same_command(seed):
    rng = random.Random(seed)
    for _ in range(400):
        text = "".join(rng.choices("ab /*?|&;<>$()`~'\"\\#=,:[]{}\né", k=rng.randint(1, 14)))
        advice = shell_warning(text).partition("; write ")[2]
        if advice not in ("", "{shell: ...}", "each word out"):
            assert yaml.safe_load(advice) == {"shell": text.strip()}
        assert shell_warning(shlex.join(["run", *text.split(" ")])) == ""


def test_a_warning_about_any_system_of_the_cluster_reaches_a_run_and_a_search():
    system_with(reset=["kill", "rm -rf /var/lib/kv/*"])
    cluster = cluster_view(read_inventory(applications=["etcd", "own"]))
    line = Path("roles/own/system.yml").read_text().splitlines().index("- rm -rf /var/lib/kv/*") + 1
    warning = (
        f"{Path('roles/own/system.yml').resolve()}:{line}: reset[1]: `*` is not expanded, "
        "as this runs without a shell; write {shell: rm -rf /var/lib/kv/*}"
    )
    Path("s.yml").write_text("{name: s, system: etcd, duration: 5s, workload: {rate: 10}}")
    assert warning in compiled(Path("s.yml"), cluster, Importing()).warnings
    assert warning in read_subject("s.yml", cluster, None).notes


@pytest.mark.parametrize("path", [*ROOT.glob("roles/*/system.yml"), *ROOT.glob("gallery/*/system.yml")])
def test_no_shipped_system_has_such_a_warning(path):
    assert read_system(path.parent.name).shell_warnings == []
