# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The site has a page for each link's target, and a broken link stops its build."""

from __future__ import annotations

import subprocess

import pytest
from manual_site.building import build
from manual_site.navigation import navigation
from manual_site.pages import BrokenSite

FILES = {
    ".gitignore": "secret.yml\n",
    "examples/.kv/a.yml": "text: <b>```</b>\n",
    "examples/secret.yml": "",
    "docs/guides/a.md": "# A\n\n## `--build` & more\n",
    "docs/guides/b.md": "# B\n",
    "docs/README.md": "# M\n\n## Guides\n\n- [Second](guides/b.md)\n\n| topic | [First](guides/a.md) |\n",
}


@pytest.fixture
def repository(tmp_path):
    subprocess.run(["git", "init", "-q", tmp_path], check=True)
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def site_with(repository, *links):
    (repository / "docs/guides/b.md").write_text("# B\n\n" + " ".join(f"[it]({link})" for link in links))
    return build(repository, repository / "site").parent


def test_githubs_anchors_and_links_out_of_the_manual_work(repository):
    site = site_with(repository, "a.md#--build--more", "../../examples/")
    listing = (site / "repository/examples.html").read_text()
    assert "a.yml" in listing and "secret" not in listing
    assert "&lt;b&gt;```" in (site / "repository/examples/dot-kv/a.yml.html").read_text()


@pytest.mark.parametrize("link", ["gone.md", "a.md#gone", "#gone", "../../examples/secret.yml"])
def test_a_broken_link_stops_the_build(repository, link):
    with pytest.raises(BrokenSite, match=r"guides/b\.md"):
        site_with(repository, link)


def test_the_navigation_follows_the_contents_which_must_list_every_page(repository):
    section = [{"Second": "guides/b.md"}, {"Topic": [{"First": "guides/a.md"}]}]
    assert navigation(repository / "docs") == [{"Contents": "README.md"}, {"Guides": section}]
    (repository / "docs/guides/new.md").touch()
    with pytest.raises(BrokenSite, match="add a link to guides/new"):
        navigation(repository / "docs")
