# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A yes is written into `twin.downloads`, and the rest of `cluster.yml` stays as the user has typed it."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.host_lists import (
    DOWNLOADS,
    NOTIFICATIONS,
    with_host,
)
from ansible_collections.foundation.testbed.tests.support.surveys import cluster_text, proposed
from hypothesis import given
from hypothesis import strategies as st

HOST = "get.example.org"
EDITS = {
    "a list in brackets": ("  downloads: [a.org] # mine\n", f"  downloads: [a.org, {HOST}] # mine\n"),
    "an empty list": ("  downloads: []\n", f"  downloads: [{HOST}]\n"),
    "a last comma": (
        "  downloads: [\n    a.org, # mine\n  ]\n",
        f"  downloads: [\n    a.org, {HOST}, # mine\n  ]\n",
    ),
    "one host": ("  downloads: 'a.org' # mine\n", f"  downloads: ['a.org', {HOST}] # mine\n"),
    "no value": ("  downloads: # mine\n", f"  downloads: [{HOST}] # mine\n"),
    "a list of lines": (
        "  downloads:\n  - a.org # mine\n  # end\n",
        f"  downloads:\n  - a.org # mine\n  - {HOST} # site.yml:3\n  # end\n",
    ),
    "no key": (
        "  users: [a]\n  # about networks\n  networks: []\n",
        f"  downloads:\n    - {HOST} # site.yml:3\n  users: [a]\n  # about networks\n  networks: []\n",
    ),
    "a proposed host": (
        f"  # downloads:\n  #   - a.org # a.yml:1\n  #   - {HOST} # a.yml:2\n",
        f"  downloads:\n  #   - a.org # a.yml:1\n    - {HOST} # a.yml:2\n",
    ),
    "other proposed hosts": (
        f"  # downloads:\n  #   - {HOST}.uk\n",
        f"  downloads:\n    - {HOST} # site.yml:3\n  #   - {HOST}.uk\n",
    ),
}


def with_download(content, host, comment=""):
    return with_host(content, DOWNLOADS, host, comment)


def in_file(lines):
    return f"---\n# Zürich\ntwin:\n  playbooks: site.yml\n{lines}nodes: [] # all\n"


@pytest.mark.parametrize("case", EDITS)
@pytest.mark.parametrize(("start", "line_end"), [("", "\n"), ("\ufeff", "\r\n")])
def test_only_the_host_is_added(case, start, line_end):
    before, after = (start + in_file(lines).replace("\n", line_end) for lines in EDITS[case])
    assert with_download(before.encode(), HOST, "site.yml:3").decode() == after


def test_a_file_in_json_stays_json():
    content = with_download(with_download(b'{"twin": {"users": []}}', HOST), "b.org:81")
    assert json.loads(content) == {"twin": {"users": [], "downloads": [HOST, "b.org:81"]}}


def test_a_listed_host_changes_nothing():
    content = in_file(f"  downloads: {HOST}\n").encode()
    assert with_download(content, HOST) == content


def test_the_place_of_a_task_stays_a_comment():
    content = with_download(in_file("").encode(), HOST, "a.yml\n  users: [root]")
    assert yaml.safe_load(content)["twin"] == {"playbooks": "site.yml", "downloads": [HOST]}


@pytest.mark.parametrize(
    "content",
    [
        b"twin: {users: &same [a], downloads: *same}",
        b"twin: [",
        b"nodes: []",
        b"",
        "twin: {}".encode("utf-16"),
    ],
)
def test_a_file_in_which_more_would_change_is_refused(content):
    with pytest.raises(ValueError):
        with_download(content, HOST)


@pytest.fixture(scope="module")
def proposal():
    return cluster_text(proposed(tasks="[pip: name=flask, get_url: {url: 'http://a.org:81/'}]"))


@given(
    st.lists(
        st.sampled_from(["pypi.org", "a.org:81", "b.org", "10.1", "no", "1:30"]), unique=True, min_size=1
    )
)
def test_the_rest_of_a_proposal_can_still_be_opened_by_removing_its_marks(proposal, hosts):
    content = proposal.encode()
    for host in hosts:
        content = with_download(content, host, "site.yml:3")
    assert sorted(yaml.safe_load(content)["twin"]["downloads"]) == sorted(hosts)
    all_open = yaml.safe_load(content.replace(b"#   - ", b"  - "))["twin"]["downloads"]
    assert sorted(all_open) == sorted({*hosts, "pypi.org", "files.pythonhosted.org", "a.org:81"})


@pytest.mark.parametrize(
    "twin",
    [
        "twin:\n  users: [a]\n",
        "twin: {users: [a]}\n",
        "twin:\r\n  stand_ins: # mine\r\n    certificates: true\r\n",
        "twin:\n  stand_ins: {}\n",
        "twin:\n  stand_ins:\n    notifications: [hc-ping.com] # they answer\n",
    ],
)
def test_a_notified_host_is_added_at_any_depth_and_every_character_stays(twin):
    edited = with_host(twin.encode(), NOTIFICATIONS, HOST).decode()
    assert yaml.safe_load(edited)["twin"]["stand_ins"]["notifications"][-1] == HOST
    rest = iter(edited)
    assert all(character in rest for character in twin)
