# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `contains` that `up` proposes is in every healthy answer, and stays plain text."""

from __future__ import annotations

import http.server
import json
import threading
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.agent import page_samples
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.load_proposal import (
    NO_CONTAINS,
    Candidate,
    Entrance,
    Probe,
    load_lines,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.page_sampling import sample_page
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.shared_text import shared_text
from hypothesis import given
from hypothesis import strategies as st

WEB = Probe(protocol="http", tls=False)


def chosen(page, tiers=(), error_page=""):
    return shared_text([page] * 8, tiers, error_page, ["alpha.example.com", "web1"])


@pytest.mark.parametrize(
    ("page", "text"),
    [
        ("Hello from web1. Visits: 12\n", "Hello from"),
        ("Served by alpha", "Served by"),
        ("Open since Sun Jan  3 14:49:58 UTC 2027", "Open since"),
        ("Token xKqPzRtwLmNbVcXasd", "Token"),
        ("Role primary", "Role"),
        ("<title>A very long name of a site</title><p>Your cart</p>", "Your cart"),
        ("<h1>Our goods</h1><p>Apples are very cheap now</p>", "Our goods"),
        ("<script>var some words here</script><!-- a > long hidden remark --><b>Log in</b>", "Log in"),
        ("<p>Fish &amp; chips</p>", "chips"),
        ("<p>Größe wählen</p>", "Größe wählen"),
        ('{"status": "ok", "orders": [{"customer_name": "Somebody Else"}]}', '"orders"'),
        ("42\n", ""),
        ("ok", ""),
        ("", ""),
    ],
)
def test_the_text_is_fixed_content_and_no_date_token_or_host_name(page, text):
    assert chosen(page) == text


def test_a_text_that_one_answer_or_one_host_of_a_tier_lacks_is_not_chosen():
    page = "<p>The blue release</p><p>Your cart</p>"
    other = page.replace("blue", "green")
    assert chosen(page) == "The blue release"
    assert shared_text([page] * 7 + [other], [], "", []) == "Your cart"
    assert chosen(page, tiers=[[page, other]]) == "Your cart"
    assert chosen(page, tiers=[["Statistics", "Statistics"]]) == "The blue release"


def test_a_text_of_the_error_page_is_not_chosen_and_neither_is_one_of_too_few_answers():
    page = "<h1>The corner shop</h1><p>Your cart</p>"
    assert chosen(page, error_page="<h1>The corner shop</h1>Not found") == "Your cart"
    assert shared_text([page] * 2, [], "", []) == ""


PIECES = st.sampled_from(
    ["Your", "cart", " ", "\n", "{{ a }}", "{% b %}", '"', "\\", "<p>", "#", ": ", "\x85"]
)


@given(st.lists(st.lists(PIECES | st.text(max_size=6)).map("".join), min_size=1, max_size=2))
def test_whatever_hosts_answer_the_text_is_in_each_page_and_is_read_back_unchanged(pages):
    text = shared_text(pages * 4, [], "", [])
    assert all(text in page for page in pages)
    assert all(sign.isalpha() or sign in ' ".,:!?_' for sign in text)
    lines = load_lines([Candidate(Entrance(("10.0.0.1",), 80, True), WEB, "", "/", text)])
    assert LoadAndPromises.model_validate(yaml.safe_load("\n".join(lines))).load.contains == text
    assert (NO_CONTAINS in lines) == (not text)


class Shop(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_found = self.path == "/" and self.headers["Host"] == "shop.example"
        colour = "blue" if self.connection.getsockname()[0] == "127.0.0.1" else "green"
        content = f"<p>The {colour} release</p><p>Your cart</p>" if is_found else "Not here"
        self.send_response(200 if is_found else 404)
        self.end_headers()
        self.wfile.write(f"<h1>The corner shop</h1>{content}".encode())

    def log_message(self, *_arguments):
        pass


def test_the_samples_of_real_servers_rule_out_the_error_page_and_what_a_standby_lacks(monkeypatch):
    monkeypatch.setattr(page_samples, "PAUSE_S", 0)
    active = http.server.HTTPServer(("127.0.0.1", 0), Shop)
    port = active.server_port
    standby = http.server.HTTPServer(("127.0.0.2", port), Shop)
    request = {"tls": False, "host": "127.0.0.1", "port": port, "authority": "a", "path": "/", "body": ""}
    request |= {"method": "GET", "headers": {"Host": "shop.example"}}
    observer = SimpleNamespace(
        ask=lambda _task, given: json.loads(json.dumps(page_samples.sample_pages(False, **given)))
    )
    for server in (active, standby):
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    try:
        tier = Entrance(("127.0.0.1", "127.0.0.2"), port, False)
        page = sample_page(observer, request, {tier: WEB}, [])
        assert page.contains == "Your cart"
        assert page.answer_s > 0
    finally:
        for server in (active, standby):
            server.shutdown()
            server.server_close()
    assert sample_page(observer, request, {}, []) == ("", 0)
