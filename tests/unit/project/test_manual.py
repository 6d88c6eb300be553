# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Links into the manual lead somewhere, and `make search` ends as the manual says."""

from __future__ import annotations

import functools
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from hatchling.builders.wheel import WheelBuilder

ROOT = Path(__file__).resolve().parents[3]
PAGES = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("roles/*/README.md")]


def prose(page: Path) -> str:
    return re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.S)


@functools.cache
def anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)", prose(page), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def resolves(link: str, page: Path) -> bool:
    name, _, anchor = link.partition("#")
    target = page.parent / name if name else page
    return target.exists() and (not anchor or anchor in anchors(target))


def broken_links(pages: list[Path]) -> list[str]:
    pattern = r'(?:\]\(|<img src=")(?!https?:)([^)"]+)'
    links = [(link, page) for page in pages for link in re.findall(pattern, prose(page))]
    assert len(links) > 300
    return [f"{page.name}: {link}" for link, page in links if not resolves(link, page)]


def test_every_link_of_a_page_resolves():
    assert broken_links(PAGES) == []


def test_every_link_resolves_in_the_wheel(tmp_path):
    (wheel,) = WheelBuilder(str(ROOT)).build(directory=str(tmp_path), versions=["standard"])
    shutil.unpack_archive(wheel, tmp_path, "zip")
    assert broken_links(list(tmp_path.rglob("*.md"))) == []


def test_every_link_resolves_in_the_collection(tmp_path):
    build = ["ansible-galaxy", "collection", "build", f"--output-path={tmp_path}", ROOT]
    subprocess.run(build, check=True, stdin=subprocess.DEVNULL, capture_output=True)
    subprocess.run(["tar", "-xf", *tmp_path.glob("*.tar.gz")], cwd=tmp_path, check=True)
    assert sorted(path.name for path in tmp_path.glob(".*")) == [".github", ".gitlab-ci.yml"]
    assert broken_links(list(tmp_path.rglob("*.md"))) == []


def test_every_page_that_the_code_names_exists():
    patterns = ("plugins/**/*.py", "python/**/*.py", "roles/**/*.yml", "examples/roles/*/*.yml", "*.yml")
    text = "".join(path.read_text(encoding="utf-8") for pattern in patterns for path in ROOT.glob(pattern))
    links = set(re.findall(r"docs/[\w/-]+\.md(?:#[\w-]+)?", text))
    assert len(links) > 10
    assert [link for link in links if not resolves(link, ROOT / "README.md")] == []


@pytest.mark.parametrize(("status", "is_explained"), [(0, False), (2, False), (10, True), (11, True)])
def test_make_explains_the_status_of_a_search_and_keeps_it(status, is_explained):
    (recipe,) = re.findall(r"^EXPLAIN_STATUS = (.*?})$", (ROOT / "Makefile").read_text(), re.M | re.S)
    script = f"(exit {status}) || {recipe.replace('$$', '$')}"
    done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=False)
    assert done.returncode == status
    assert (f"Error {status}" in done.stdout) == is_explained
