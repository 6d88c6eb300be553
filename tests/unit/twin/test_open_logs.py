# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What it means that a service keeps a log open which a job has rotated."""

import hashlib
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.jobs import open_logs
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.watching import Seen, with_stray_logs

LOG = open_logs.OpenLog(Path("/proc/9/fd/3"), "/var/log/app/stop.log", 7, "app.service")
PLAIN = "/var/log/app/*.log\n{\n  monthly\n  compress\n}\n"
REOPENING = PLAIN.replace("}", "  postrotate\n    pkill -HUP app || true\n  endscript\n}")


@pytest.mark.parametrize(
    ("shipped", "present", "has_grown", "fields"),
    [
        (PLAIN, PLAIN, False, []),
        (PLAIN, PLAIN, True, ["flaw"]),
        (PLAIN, PLAIN.replace("monthly", "daily"), False, ["doubt"]),
        ("", PLAIN, False, ["doubt"]),
        (REOPENING, REOPENING, False, ["doubt"]),
        (PLAIN, "", False, ["doubt"]),
    ],
)
def test_a_deleted_log_passes_only_if_it_is_idle_and_its_package_never_reopens_it(
    monkeypatch, tmp_path, shipped, present, has_grown, fields
):
    rotation = tmp_path / "logrotate.d/app"
    rotation.parent.mkdir()
    rotation.write_text(present)
    files = f"Conffiles:\n {rotation} {hashlib.md5(shipped.encode()).hexdigest()}\n" if shipped else ""
    (tmp_path / "status").write_text(f"Package: app\n{files}Description: a server\n")
    monkeypatch.setattr(open_logs, "ROTATIONS", rotation.parent)
    monkeypatch.setattr(open_logs, "PACKAGES", tmp_path / "status")
    seen = with_stray_logs(Seen(), [open_logs.StrayLog(LOG, is_deleted=True, has_grown=has_grown)])
    assert [field for field, value in seen._asdict().items() if value] == fields
