# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The record of an input error: its key decides its place, and the user's text changes nothing."""

from __future__ import annotations

import pickle
import random

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.mistake import (
    Mistake,
    Mistakes,
    mistakes_in,
    mistakes_of_fault,
)
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_duration
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    Source,
    key_text,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.molecule_lab.description import molecules_key

SEEDS = range(200)
NAMES = ("nodes", "node", "twin", "attach", "name", "for")
# Pieces of the testbed's own keys and sentences, which a user's value may contain as well.
PIECES = (*NAMES, ": ", ".", "[0]", "]", "; allowed: ", "given ", "cluster.yml:3: ", "\n", "\x1b", "'", "é")


def random_path(draw):
    inner = (draw.choice([*NAMES, 0, 1, 10]) for _ in range(draw.randrange(4)))
    return (draw.choice(NAMES), *inner)


def random_text(draw):
    return "".join(draw.choices(PIECES, k=draw.randint(1, 6)))


def random_mistake(draw, key):
    return Mistake(key, random_text(draw), given=random_text(draw), allowed=random_text(draw))


@pytest.mark.parametrize(
    ("mistake", "sentence"),
    [
        (Mistake(given="7", allowed="a string"), "given 7; allowed: a string"),
        (Mistake("a.b", "is required but missing"), "a.b: is required but missing"),
        (Mistake("x", "unknown key", given="'x'", allowed="y"), "x: unknown key; given 'x'; allowed: y"),
        (Mistake("a", given="1", allowed="2").with_advice("or b"), "a: given 1; allowed: 2; or b"),
        (Mistake("a", "is wrong", file="s.yml"), "s.yml: a: is wrong"),
        (Mistake(reason="is empty", file="s.yml", line=1), "s.yml:1: is empty"),
    ],
)
def test_a_sentence_has_only_the_parts_that_are_known(mistake, sentence):
    assert str(mistake) == sentence


def test_a_sentence_is_one_printable_line():
    for draw in map(random.Random, SEEDS):
        assert str(random_mistake(draw, random_text(draw))).isprintable()


def test_a_mistake_is_at_the_line_of_its_nearest_known_key_whatever_the_user_gave():
    for draw in map(random.Random, SEEDS):
        path = random_path(draw)
        known_depth = draw.randint(0, len(path))
        lines = {key_text(path[:depth]): depth + 1 for depth in range(known_depth + 1)}
        lines |= {key_text((*path, name)): 99 for name in NAMES}
        mistake = random_mistake(draw, key_text(path))
        (placed,) = Source("s.yml", lines).refused(mistake).mistakes
        assert (placed.file, placed.line) == ("s.yml", known_depth + 1)
        assert placed.unplaced() == mistake


def test_nesting_a_mistake_joins_the_keys_and_changes_nothing_else():
    for seed in SEEDS:
        path = random_path(draw := random.Random(seed))
        split = draw.randint(0, len(path))
        inner = random_mistake(random.Random(seed), key_text(path[split:]))
        whole = random_mistake(random.Random(seed), key_text(path))
        parent = key_text(path[:split])
        assert mistakes_in(inner, parent) == mistakes_of_fault(Mistakes([inner]), parent) == [whole]
        assert whole.moved(parent, "") == inner


def test_a_mistake_is_within_a_key_only_if_its_path_starts_with_it():
    for draw in map(random.Random, SEEDS):
        path = random_path(draw)
        other = random_path(draw)[:2]
        mistake = random_mistake(draw, key_text(path))
        is_within = path[: len(other)] == other
        assert mistake.is_within(key_text(other)) == is_within
        assert (mistake.moved(key_text(other), "elsewhere") != mistake) == is_within


def test_the_text_of_a_plain_error_is_never_taken_for_a_key():
    assert mistakes_in(ValueError("host: down"), "url") == [Mistake("url", "host: down")]


@pytest.mark.parametrize("report", [str, ValueError])
def test_a_users_fault_type_names_its_key_at_the_start_of_a_text(report):
    (mistake,) = mistakes_of_fault(report("peers[1]: port: given 'a: b'; allowed: a number"), "conditions[0]")
    assert mistake == Mistake("conditions[0].peers[1].port", "given 'a: b'; allowed: a number")


def test_errors_reach_another_process_whole():
    mistake = Mistake("a", given="1", allowed="2", file="s.yml", line=3)
    assert pickle.loads(pickle.dumps(mistake)) == mistake
    for error in (Mistakes([mistake]), InputError(mistake)):
        copy = pickle.loads(pickle.dumps(error))
        assert (copy.mistakes, str(copy)) == ([mistake], "s.yml:3: a: given 1; allowed: 2")


@pytest.mark.parametrize(
    ("key", "renamed"),
    [
        ("nodes[1].interfaces.eth0", "platforms[1].addresses.eth0"),
        ("twin.networks[0]", "driver.networks[0]"),
        ("image.files.twin.conf", "driver.image.files.twin.conf"),
    ],
)
def test_molecule_renames_only_the_start_of_a_key(key, renamed):
    assert molecules_key(key) == renamed


def test_the_error_of_a_documented_parser_has_its_sentence_as_its_argument():
    with pytest.raises(ValueError, match="given 'x'") as raised:
        parse_duration("x")
    assert raised.value.args == (str(raised.value),)
    assert pickle.loads(pickle.dumps(raised.value)) == raised.value
