# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files and the command lines of a site's own monitoring."""

from __future__ import annotations

import math
import smtplib
import socket
import threading

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.agent.monitor_access import api_of
from ansible_collections.foundation.testbed.plugins.module_utils.agent.site_monitors import (
    hosts_in_urls,
    mail_servers,
    program_of,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.monitoring import (
    alertmanager,
    prometheus,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.monitoring.settings_files import (
    read_settings,
    seconds,
    written,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.mail import serve_mail
from hypothesis import given
from hypothesis import strategies as st

ROUTES = """
global: {slack_api_url_file: /run/url, smtp_smarthost: "Relay.example.com:587"}
route:
  receiver: nobody
  group_wait: 1m
  routes:
    - receiver: chat
      group_interval: 10m
      routes: [{group_wait: 0s, mute_time_intervals: [night]}, {receiver: pager}]
receivers:
  - name: nobody
  - {name: chat, slack_configs: [{channel: ops}], email_configs: [{to: a@example.com}]}
  - {name: pager, pagerduty_configs: [{routing_key: k}], webhook_configs: [{url: "http://u:p@bridge:9087/k"}]}
"""


def rule(query, for_s=300, recorded=()):
    rules = [{"type": "recording", "name": name, "query": text} for name, text in recorded]
    rules.append({"type": "alerting", "name": "Down", "query": query, "duration": for_s})
    groups = prometheus.Groups(groups=[{"name": "g", "file": "rules.yml", "interval": 60, "rules": rules}])
    (only,) = prometheus.rules_of(groups).values()
    return only


@pytest.mark.parametrize("value", ["yes", "on", "010", "1:30", "1e3", "2027-01-01", "true", '"true"', '"~"'])
def test_a_value_is_written_as_it_was(value):
    assert written(read_settings(f"page: {value}")) == f"page: {value}\n"


@given(
    st.recursive(st.text(), lambda inner: st.dictionaries(st.text(), inner) | st.lists(inner), max_leaves=8)
)
def test_texts_survive_reading_and_writing(data):
    assert yaml.safe_load(written(read_settings(yaml.safe_dump({"a": data}, default_style='"')))) == {
        "a": data
    }


@pytest.mark.parametrize("text", ["a: &a [*a]", "[secret]", "a: [secret", "a: " + "[" * 2000 + "]" * 2000])
def test_a_bad_file_is_refused_without_its_text(text):
    with pytest.raises(ValueError, match=r"^one of its files cannot be read as YAML$"):
        read_settings(text)


def test_rules_that_share_an_anchor_keep_keys_of_their_own():
    settings = read_settings(
        "groups: [{name: g, rules: [&a {alert: A, for: 5m, annotations: {x: y}}, {record: r}, {<<: *a}]}]"
    )
    prometheus.shorten_rules(settings, "f")
    assert settings["groups"][0]["rules"] == [
        {"alert": "A", "annotations": {"x": "y", prometheus.RULE_NOTE: "f g 0"}},
        {"record": "r"},
        {"alert": "A", "annotations": {"x": "y", prometheus.RULE_NOTE: "f g 2"}},
    ]


@given(st.lists(st.tuples(st.integers(1, 90), st.integers(1, 90)), min_size=1, max_size=3))
def test_no_interval_grows_and_no_timeout_outlasts_its_interval(times):
    shared, *jobs = [
        {"scrape_interval": f"{max(pair)}s", "scrape_timeout": f"{min(pair)}s"} for pair in times
    ]
    prometheus.shorten_configuration({"global": shared, "scrape_configs": jobs})
    for part, pair in zip([shared, *jobs], times, strict=True):
        assert seconds(part["scrape_timeout"]) <= seconds(part["scrape_interval"]) == min(max(pair), 5)


@pytest.mark.parametrize(
    ("query", "window_s"),
    [
        ('up{path="[5m]"} == 0', 0),
        ("rate(a[1m30s]) / rate(b[1m])", 90),
        ("max_over_time(up[1h:1m])", 3600),
        ("a < a offset 10m", 600),
        ("job:errors > 1", 300),
        ("time() - last_success > 3600", math.inf),
        ("cert_expiry - time() < 86400", 0),
    ],
)
def test_the_window_of_a_rule(query, window_s):
    assert rule(query, recorded=[("job:errors", "sum(inner)"), ("inner", "rate(e[5m])")]).window_s == window_s


@pytest.mark.parametrize(
    ("query", "for_s", "lacks"),
    [("rate(e[1m]) > 0", 0, True), ("rate(e[90s]) > 0", 300, True), ("rate(e[90s]) > 0", 0, False),
     ("rate(e[2m]) > 0", 300, False), ("max_over_time(up[1m]) == 0", 300, False)],
)  # fmt: skip
def test_a_rate_needs_two_samples_at_the_real_interval(query, for_s, lacks):
    assert rule(query, for_s).lacks_samples(60) is lacks


def test_only_rules_on_a_hosts_resources_are_about_the_machine():
    queries = ["node_load1 > 4", "absent(node_load1)", 'node_systemd_unit_state{name="node_cpu"} == 0']
    assert [rule(query).is_about_machine for query in queries] == [True, False, False]


def test_each_route_gets_a_receiver_of_its_own_and_keeps_what_it_inherits():
    settings = read_settings(ROUTES)
    assert alertmanager.secret_files(settings) == ["/run/url"]
    routes = alertmanager.shorten_routes(settings, {"/run/url": "https://hooks.slack.com/key\n"}, "x")
    assert [(one.receiver, one.wait_s, one.interval_s, one.has_hours) for one in routes.values()] == [
        ("nobody", 60, 300, False),
        ("chat", 60, 600, False),
        ("chat", 0, 600, True),
        ("pager", 60, 600, False),
    ]
    assert [receiver["name"] for receiver in settings["receivers"]] == list(routes)
    assert {one.address for route in routes.values() for one in route.destinations} == {
        "hooks.slack.com:443",
        "relay.example.com:587",
        "events.pagerduty.com:443",
        "bridge:9087",
    }


@pytest.mark.parametrize(
    ("line", "api"),
    [
        ("/usr/bin/prometheus", ("127.0.0.1", 9090, "")),
        ("prometheus-alertmanager --web.listen-address 10.0.0.1:81", ("10.0.0.1", 81, "")),
        (
            "prometheus --web.external-url=https://a/prom/ --web.listen-address=:82",
            ("127.0.0.1", 82, "/prom"),
        ),
        ("alertmanager --web.external-url=https://a/am --web.route-prefix=/", ("127.0.0.1", 9093, "")),
    ],
)
def test_the_api_follows_from_the_command_line(line, api):
    assert api_of(line.split()) == api


def test_exporters_and_agents_are_no_monitors():
    lines = ["prometheus-node-exporter", "prometheus --enable-feature=agent", "/usr/bin/monit -c x", ""]
    assert [program_of(line.split()) for line in lines] == ["", "", "monit", ""]


def test_the_hosts_of_scripts_and_mailers_are_found_outside_comments():
    assert list(hosts_in_urls("# see https://wiki.example.com\ncurl https://u:p@Chat.example.com/k")) == [
        "chat.example.com"
    ]
    settings = (
        "set mailserver a.example.com port 587\n# relayhost = b.example.com\nrelayhost = [c.example.com]:25"
    )
    assert mail_servers(settings) == ["a.example.com", "c.example.com"]


@pytest.mark.parametrize("mechanism", ["PLAIN", "LOGIN"])
@pytest.mark.parametrize("answers_at_once", [True, False])
def test_only_a_whole_mail_is_noted(mechanism, answers_at_once):
    callers = []
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve():
            with server.accept()[0] as connection:
                serve_mail(None, callers.append, connection)

        thread = threading.Thread(target=serve)
        thread.start()
        client = smtplib.SMTP(*server.getsockname(), local_hostname="a", timeout=10)
        client.ehlo()
        client.user, client.password = "user", "secret"
        login = getattr(client, f"auth_{mechanism.lower()}")
        assert client.auth(mechanism, login, initial_response_ok=answers_at_once)[0] == 235
        client.sendmail("a@example.com", ["b@example.com"], "Subject: down\n\n.\nQUIT")
        client.docmd("DATA")
        client.close()
        thread.join(10)
    assert callers == ["127.0.0.1"]
