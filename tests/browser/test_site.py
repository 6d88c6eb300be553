# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The manual builds with strict links, reads as on GitHub, and can be searched without a network."""

from __future__ import annotations

import json
import re
from collections import Counter
from pathlib import Path

import pytest
from manual_site.building import build
from manual_site.dialect import GITHUB
from selenium.webdriver import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

ROOT = Path(__file__).resolve().parents[2]
RESULTS = """return [...document.body.children].flatMap(
    element => [...element.shadowRoot?.querySelectorAll("a") ?? []]).map(link => link.href).join()"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    return build(ROOT, tmp_path_factory.mktemp("site")).parent


def blocks(html):
    return Counter(re.findall(r"<(h[1-6]|li|ol|ul|pre|td|code|em|strong)\b", html))


def test_each_page_has_the_same_lists_tables_and_code_as_on_github(site):
    differences = {}
    for page in (ROOT / "docs").rglob("*.md"):
        name = str(page.relative_to(ROOT / "docs").with_suffix(".html")).replace("README", "index")
        built = blocks(re.search("<article.*</article>", (site / name).read_text(), re.S)[0])
        built.subtract(blocks(GITHUB.render(page.read_text())))
        differences |= {(name, tag): count for tag, count in built.items() if count}
    assert differences == {}


def test_the_search_works_from_a_file_and_nothing_comes_from_the_network(site, chromium):
    chromium.get("about:blank")
    chromium.get_log("performance")
    chromium.get((site / "start/tutorial.html").as_uri())
    chromium.find_element(By.CSS_SELECTOR, ".md-search__button").click()
    wait = WebDriverWait(chromium, 60)
    wait.until(lambda browser: browser.execute_script("return !!document.activeElement.shadowRoot"))
    ActionChains(chromium).send_keys("overdrawn").perform()
    wanted = (site / "reference/commands.html").as_uri()
    wait.until(lambda browser: wanted in browser.execute_script(RESULTS))
    events = [json.loads(entry["message"])["message"] for entry in chromium.get_log("performance")]
    urls = [event["params"]["request"]["url"] for event in events if "request" in event["params"]]
    assert urls and [url for url in urls if url.startswith("http")] == []
    assert [entry for entry in chromium.get_log("browser") if entry["level"] == "SEVERE"] == []
