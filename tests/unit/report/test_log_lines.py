# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Log lines get a time, a level and a template, and lose their secrets."""

from __future__ import annotations

import random
import re
from unittest.mock import patch

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.client_variables import VALUES
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs import secrets
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.secrets import text_without_secrets
from ansible_collections.foundation.testbed.plugins.plugin_utils.records import (
    log_blocks,
    log_lines,
    log_message,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_message import (
    LEVELS,
    level_of,
    message_first,
    template_of,
    without_time,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.client_values import (
    hide_client_values,
)
from hypothesis import given
from hypothesis import strategies as st

RUN = {"start_wall_ns": 1767225600 * 10**9, "clock_offset_ms": {"n2": 250}, "wall_s": 70}


def logs_of(folder, files):
    for name, lines in files.items():
        (folder / "logs" / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / "logs" / name).write_text("\n".join(lines) + "\n", errors="replace")
    return log_lines.Logs(folder, RUN)


def test_journals_and_files_of_all_nodes_are_merged_on_the_clock_of_the_run(tmp_path):
    files = {
        "n1/a.service.log": [
            "2026-01-01T01:00:02.000000+0100 n1 a[7]: third",
            "    fourth",
            "# end of the log",
        ],
        "n2/a.log": [
            "-- Boot 1a --",
            "2026-01-01T00:00:01.750000+0000 n2 a[7]: \x1b[31msecond\x1b[0m",
            "# end of the log",
        ],
        "n3/var_log/deep/a.log": [
            "2025/12/31 23:00:00 earlier run",
            "  too",
            "2026-01-01 00:00:01,000 first",
        ],
        "n3/local.log": ["2025-12-31 19:00:01 west", "2026-01-01 09:00:01 east"],
        "n3/plain.log": ["no date"],
        "n3/a.service.log": ["-- No entries --"],
        "n3/agent.log": ["2026-01-01 00:00:01 the testbed's own"],
    }
    logs = logs_of(tmp_path, files)
    assert [line[:3] for line in logs.in_order()] == [
        (1, "n3", "first"), (1.5, "n2", "second"), (2, "n1", "third"), (2, "n1", "fourth"),
    ]  # fmt: skip
    assert logs.notes == [
        f"logs/n3/{name}.log has no line that is dated within the run, in UTC." for name in ("local", "plain")
    ]


def test_of_too_many_lines_those_near_the_failure_or_about_it_are_kept(tmp_path, monkeypatch):
    monkeypatch.setattr(log_lines, "MOST_LINES", 3)
    logs = logs_of(tmp_path, {"n1/a.log": [f"2026-01-01 00:00:{at} x{at}" for at in range(10, 60)]})
    assert [
        line.at_s for line in logs.nearest(lambda at_s: abs(at_s - 50.1), lambda text: "x12" in text)
    ] == [12, 50, 51]
    assert logs.count == 50


@pytest.mark.parametrize(
    ("line", "level"),
    [
        ('{"level": "warn", "msg": "ERROR rate is high"}', "warning"),
        ('{"severity": "INFO", "message": "done", "error": null}', "info"),
        ('time=x level=error msg="no"', "error"),
        ("2026-01-01 00:00:01.123 UTC [77] FATAL:  no space", "error"),
        ("2026-01-01  0:00:01 0 [Note] the error log is open", "info"),
        ("[9] 2026/01/01 00:00:01.5 [WRN] slow", "warning"),
        ("12:X 01 Jan 2026 00:00:01.123 # +sdown master", "warning"),
        ("E0101 00:00:01.1 7 a.go:1] no", "error"),
        ('{"level": 50, "msg": "no"}', "error"),
        ('{"s": "W", "msg": "slow"}', "warning"),
        ('1.2.3.4 "POST /a HTTP/1.1" 502 17', "warning"),
        ("panic: out of range", "error"),
        ("java.io.EOFException", "warning"),
        ("I saved a snapshot", "info"),
    ],
)
def test_the_level_is_read_as_common_servers_write_it(line, level):
    assert level_of(without_time(message_first(line))) == level


@given(st.integers(), st.uuids(), st.ip_addresses(v=4), st.floats(0, 1e6))
def test_numbers_addresses_and_identifiers_do_not_change_a_template(number, key, address, took):
    line = f"order {number} with key {key} from {address}:80 took {took}ms"
    assert template_of(line) == "order … with key … from … took …"


@given(st.text(), st.sampled_from(["{}", '{{"msg": "{}"}}', "[{}]", "level={}"]))
def test_any_line_is_printable_and_has_a_level(text, form):
    line = log_lines.journal_line(RUN, "n1", f"2026-01-01T00:00:01+0000 n1 a[7]: {form.format(text)}")
    assert line.text.isprintable() and line.level in LEVELS


def test_a_letter_that_only_folds_to_a_level_is_no_error():
    assert level_of("[\u017fevere] level=\u0131nfo") == "info"


@pytest.mark.parametrize(
    "form",
    [
        "DB_PASSWORD=%s next", '{"api_key": "%s", "a": 1}', r'{"msg": "sent {\"token\":\"%s\"}"}',
        "GET /a?token=%s&b=1", "postgres://me:%s@db/a", "-H 'Authorization: Basic %s' next", "with Bearer %s",
        "curl -u me:%s http://a", "run --db-password %s next", "ALTER ROLE a PASSWORD '%s';",
        "Authorization: Token %s", "Cookie: %s", 'password => "%s"', '{"Authorization":["%s"]}',
        "password:   %s",
        "root:%s@tcp(db)", "SECRET_KEY_BASE=%s", "mysql -P3306 -p%s", "redis-cli -h a -a %s ping",
    ],
)  # fmt: skip
def test_a_secret_in_a_text_is_hidden_and_the_rest_stays(form):
    assert text_without_secrets(form % "hunter2") == form % "(hidden)"


@pytest.mark.parametrize("text", ["charged with the key 4a-17", "password authentication failed", "token=$1"])
def test_words_that_only_look_like_secrets_stay(text):
    assert text_without_secrets(text) == text


def test_the_value_of_a_clients_variable_is_hidden_in_any_text():
    with patch.dict(VALUES):
        hide_client_values({"groups": {"nodes": ["n1"]}, "hostvars": {"n1": {"testbed_secret_a": "hunter2"}}})
        assert text_without_secrets("no login for bob/hunter2") == "no login for bob/(hidden)"


@pytest.mark.parametrize(
    "form", ['"POST /a/7 HTTP/1.1" %d 17', '{"msg": "request", "status": %d}', "exit status=%d"]
)
def test_lines_with_another_status_have_another_template(form):
    assert template_of(message_first(form % 200)) != template_of(message_first(form % 500))


@pytest.mark.parametrize(
    ("name", "form"),
    [("a.log", "2026-01-01 00:00:{:.6f} {}"), ("a.service.log", "2026-01-01T00:00:{:.6f}+0000 n1 a[7]: {}")],
)
def test_skipping_blocks_does_not_change_which_lines_are_kept(tmp_path, monkeypatch, name, form):
    rng = random.Random(1)
    monkeypatch.setattr(log_lines, "MOST_LINES", 5)
    monkeypatch.setattr(log_blocks, "BLOCK_BYTES", 100)
    for _ in range(50):
        times = {node: sorted(rng.uniform(10, 59) for _ in range(60)) for node in ("n1", "n2")}
        files = {
            f"{node}/{name}": [form.format(at, "x" if rng.random() < 0.03 else "y") for at in own]
            for node, own in times.items()
        }
        logs, focus_s = logs_of(tmp_path, files), rng.uniform(0, 70)
        best = sorted(logs.in_order(), key=lambda line: (line.text != "x", abs(line.at_s - focus_s)))[:5]
        assert logs.nearest(lambda at_s, to_s=focus_s: abs(at_s - to_s), lambda text: "x" in text) == sorted(
            best
        )


def random_lines(pieces):
    rng = random.Random(1)
    return ["".join(rng.choices(pieces.split("|"), k=rng.randint(1, 7))) for _ in range(5000)]


def test_the_shortcuts_hide_every_secret_that_the_full_search_hides(monkeypatch):
    lines = random_lines(
        "Password|passphrase|secret_key_base|api-key|tokens|JWT|auth|Cookie|credential|pwd|hunter2"
        '|=|=>|:|: | | |\'|"|\\"|-|--|-u |--user |me:|Bearer |://|@|@tcp('
        "|mysql|redis-cli| -p| -a |identified by |eyJabcdefgh"
    )
    fast = [(text_without_secrets(line), secrets.start_without_secrets(line, 12)) for line in lines]
    monkeypatch.setattr(secrets, "_HINT", re.compile(""))
    assert fast == [(text, text[:12]) for text in map(text_without_secrets, lines)]


def test_a_long_secret_at_the_start_of_a_long_line_is_hidden():
    line = f'2026-01-01T00:00:01+0000 n1 a[7]: token="{"s" * 3000}" {"x" * 3000}'
    assert log_lines.journal_line(RUN, "n1", line).text.startswith('token="(hidden)" xxx')


def test_the_shortcut_finds_the_first_mark_of_a_level():
    for line in random_lines("ERROR|WARN|INFO|LOG|TRC|warn|Error|[|]|:| | |x|E0101|W |1:M|# "):
        found, expected = log_message._level_mark(line), log_message._LEVEL_MARK.search(line)
        assert (found and found.span()) == (expected and expected.span())


def test_lines_of_one_instant_keep_their_order_even_if_a_later_one_is_wanted(tmp_path):
    logs = logs_of(tmp_path, {"n1/a.log": ["2026-01-01 00:00:01 first", "  order 15"]})
    assert [line.text for line in logs.nearest(abs, lambda text: "15" in text)] == ["first", "order 15"]
