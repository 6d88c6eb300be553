# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base and the change as folders, from real repositories."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.git import Git, NoBase
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.trees import Sources, link_surroundings
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.planted_changes import commit_all, git

OWN = [Path("inventories/site"), Path("roles/site")]
FILES = {
    "site.yml": "old",
    "roles/web/a.yml": "a",
    "inventories/site/cluster.yml": "",
    "roles/site/system.yml": "",
}


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


@pytest.fixture
def top(tmp_path):
    commit_all(write(tmp_path / "site", FILES))
    return tmp_path / "site"


def sources_of(top, revision=None):
    repository = Git.around(top, os.environ, {})
    return Sources(top, OWN, [Path("runs")], repository, repository.find_base(revision))


def trees_of(sources, folder):
    """Return the base, the change, and the changed paths."""
    base, change = folder / "base", folder / "change"
    for tree in (base, change):
        tree.mkdir()
        sources.write_base(tree, {})
    changes = sources.changes_from(base)
    sources.apply(changes, change)
    for tree in (base, change):
        sources.link_ignored(tree)
    return base, change, list(map(str, changes))


def content(tree):
    files = (path for path in tree.rglob("*") if path.is_file() and ".git" not in path.parts)
    return {str(path.relative_to(tree)): path.read_text() for path in files}


def test_the_change_is_the_working_tree_and_the_checkout_stays_as_it_is(top, tmp_path):
    write(top, {"site.yml": "staged"})
    git(top, "add", "site.yml")
    write(top, {"site.yml": "new", "new file.yml": "untracked", "runs/x": "", "site.yml~": ""})
    (top / "roles/web/a.yml").unlink()
    index = (top / ".git/index").read_bytes()
    base, change, changes = trees_of(sources_of(top), tmp_path)
    assert changes == ["new file.yml", "roles/web/a.yml", "site.yml"]
    assert content(base) == FILES
    assert content(change) == {
        name: text for name, text in content(top).items() if name not in ("runs/x", "site.yml~")
    }
    assert (top / ".git/index").read_bytes() == index


def test_an_unchanged_file_has_the_same_time_in_both(top, tmp_path):
    base, change, changes = trees_of(sources_of(top), tmp_path)
    assert (changes, (base / "site.yml").stat().st_mtime) == ([], (change / "site.yml").stat().st_mtime)


def test_a_file_and_a_folder_can_take_each_others_place(top, tmp_path):
    git(top, "rm", "-r", "--quiet", "site.yml", "roles/web")
    write(top, {"site.yml/main.yml": "inner", "roles/web": "a file"})
    assert content(trees_of(sources_of(top), tmp_path)[1]) == content(top)


def test_a_new_mode_is_a_change(top, tmp_path):
    (top / "site.yml").chmod(0o755)
    assert trees_of(sources_of(top), tmp_path)[2] == ["site.yml"]


def test_the_base_is_where_the_branch_has_left(top, tmp_path):
    git(top, "checkout", "--quiet", "-b", "topic")
    commit_all(write(top, {"site.yml": "topic"}))
    git(top, "checkout", "--quiet", "main")
    commit_all(write(top, {"later.yml": ""}))
    git(top, "checkout", "--quiet", "topic")
    base, _change, changes = trees_of(sources_of(top), tmp_path)
    assert (content(base), changes) == (FILES, ["site.yml"])


def test_both_revisions_get_the_roles_that_git_ignores(top, tmp_path):
    write(top, {".git/info/exclude": "roles/vendor.*", "roles/vendor.db/main.yml": "installed"})
    *trees, changes = trees_of(sources_of(top), tmp_path)
    assert changes == []
    assert [(tree / "roles/vendor.db/main.yml").read_text() for tree in trees] == ["installed"] * 2


@pytest.mark.parametrize("ignored", ["", "inventories\nroles/site"])
def test_the_testbeds_files_need_no_commit_and_are_never_linked(tmp_path, ignored):
    top = write(tmp_path / "site", {"site.yml": "old", ".gitignore": ignored})
    commit_all(top)
    write(top, FILES | {"inventories/staging/hosts": "web1"} if ignored else FILES)
    base, _change, changes = trees_of(sources_of(top), tmp_path)
    assert changes == ["roles/web/a.yml"]
    for name in ("inventories/site/cluster.yml", "roles/site/system.yml"):
        assert (base / name).resolve(strict=True) == base / name
    assert (base / "inventories/staging/hosts").exists() == bool(ignored)


def test_a_submodule_has_the_files_of_its_own_commit(top, tmp_path):
    commit_all(write(tmp_path / "role", {"main.yml": "old"}))
    git(top, "submodule", "--quiet", "add", str(tmp_path / "role"), "roles/db")
    commit_all(top)
    commit_all(write(top / "roles/db", {"main.yml": "new"}))
    *trees, changes = trees_of(sources_of(top), tmp_path)
    assert changes == ["roles/db/main.yml"]
    assert [(tree / "roles/db/main.yml").read_text() for tree in trees] == ["old", "new"]


def test_a_path_that_leaves_the_repository_finds_its_neighbour(top, tmp_path):
    write(tmp_path, {"password": "secret"})
    tree = tmp_path / "copy" / top.relative_to("/")
    tree.mkdir(parents=True)
    link_surroundings(top, tree)
    assert (tree / "../password").read_text() == "secret"


@pytest.mark.parametrize("revision", ["mian", "--all", "HEAD~5"])
def test_an_unknown_revision_is_a_mistake(top, revision):
    with pytest.raises(InputError, match="REV"):
        sources_of(top, revision)


def test_a_shallow_clone_and_a_plain_folder_have_no_base(top, tmp_path):
    commit_all(write(top, {"site.yml": "new"}))
    git(tmp_path, "clone", "--quiet", "--depth=1", f"file://{top}", "clone")
    with pytest.raises(NoBase, match="shallow"):
        sources_of(tmp_path / "clone", "HEAD~1")
    with pytest.raises(NoBase):
        Git.around(
            write(tmp_path / "plain", FILES), {**os.environ, "GIT_CEILING_DIRECTORIES": str(tmp_path)}, {}
        )
    _base, change, _changes = trees_of(Sources(tmp_path / "plain", OWN, []), tmp_path)
    assert content(change) == FILES
