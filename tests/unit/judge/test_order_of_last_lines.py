# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server's last lines are those that it wrote last, whenever the journal took them."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.last_lines import last_lines


def quoted(folder, *lines):
    text = "".join(f"2027-01-04T21:09:{second:09.6f}+0000 n1 db[7]: {words}\n" for second, words in lines)
    (folder / "db.service.log").write_text(text)
    return last_lines(folder)


def test_lines_that_a_busy_journal_took_late_do_not_hide_the_cause(tmp_path):
    late = [(30.1, "setting")] * 4
    assert quoted(tmp_path, (30.2, "denied"), *late, (30.3, "panic"))[-2:] == ["denied", "panic"]


def test_the_journals_of_other_units_are_not_quoted_for_a_unit_that_has_one(tmp_path):
    quoted(tmp_path, (1, "another unit's"))
    (tmp_path / "cache.service.log").write_text("2027-01-04T21:09:00+0000 n1 cache[8]: its own\n")
    (tmp_path / "silent.service.log").touch()
    assert last_lines(tmp_path, ["cache.service"]) == ["its own"]
    assert last_lines(tmp_path, ["silent.service"]) == []
    assert last_lines(tmp_path, ["unknown.service"]) == ["its own", "another unit's"]


def test_lines_from_after_the_clock_was_set_back_stay_last(tmp_path):
    assert quoted(tmp_path, (50, "running"), (10, "panic")) == ["running", "panic"]
