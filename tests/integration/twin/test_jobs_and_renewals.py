# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Each scheduled job and each certificate of a real host gets its own result, beside controls that pass."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.tests.support import job_site, one_host_site
from own_project import cluster
from rehearsing import by_name, kinds, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
JOBS = {
    "root's crontab: backup": ("passed", ""),
    "certbot.timer": ("passed", ""),
    "fine.timer": ("passed", ""),
    "cron.d/good: nginx": ("passed", ""),
    "cron.d/a-needs-b: cat": ("passed", ""),
    "cron.d/sleepy: uptime": ("passed", ""),
    "cron.daily/fine": ("passed", ""),
    "cron.d/upload: curl": ("not checked", "backups.example.net"),
    "cron.d/guarded: uptime": ("not checked", "condition"),
    "skipped.timer": ("not checked", "condition"),
    "cron.d/logrotate: ls": ("failed", "/no/such/log"),
    "cron.d/slow: ls": ("failed", "/no/such/file"),
    "cron.d/percent: echo": ("failed", "%"),
    "cron.d/with.dot: true": ("failed", "dot"),
    "cron.d/no-newline: true": ("failed", "newline"),
    "cron.d/bad-minute: true": ("failed", "bad minute"),
    "cron.d/piped: nginx": ("failed", "/usr/sbin"),
    "cron.daily/broken": ("failed", "cannot clean up"),
    "cron.daily/cleanup.sh": ("failed", "dot"),
    "failing.timer": ("failed", "/no/such/folder"),
    "needy.timer": ("failed", "failing.service"),
    "forgotten.timer": ("failed", "not enabled"),
    "once.timer": ("failed", "RemainAfterExit"),
    "logrotate.timer": ("failed", "/etc/logrotate.d/twice"),
    "cron.d/sound: cat": ("passed", ""),
    "cron.d/waived: prune": ("passed", ""),
    "cron.d/daemon: setsid": ("passed", ""),
    "cron.d/kept: logrotate": ("passed", ""),
    "cron.weekly/report": ("passed", ""),
    "anacrontab: sound": ("passed", ""),
    "cron.d/standby: systemctl": ("not checked", "condition"),
    "cron.d/stale: cat": ("failed", "/srv/shop.db"),
    "cron.d/absent: mysqldump": ("failed", "not found"),
    "cron.d/ampersand: prune": ("failed", "cannot open the index"),
    "cron.d/as-user: sudo": ("failed", "password"),
    "piped.timer": ("failed", "/etc/shadow"),
    "anacrontab: broken": ("failed", "/no/such/report"),
    "cron.d/every-minute: true": ("failed", "every minute"),
    "cron.d/backward: true": ("failed", "22-2"),
    "cron.d/february: true": ("failed", "30 2"),
    "cron.d/long-name: true": ("failed", "cron refuses"),
    "cron.d/long-name: uptime": ("failed", "cron refuses"),
    "cron.d/open-step: true": ("failed", "bad minute"),
    "cron.yearly/archive": ("failed", "/etc/cron.yearly"),
    "cron.d/ignored: logrotate": ("failed", "outbox.conf"),
    "cron.d/lost: logrotate": ("failed", "/var/log/lost.log"),
}
CERTIFICATES = {
    "forum.example.com": ("passed", "993"),
    "rebuilt.example.net": ("passed", "9443"),
    "wild.example.net": ("not checked", "DNS"),
    "no-hook.example.net": ("failed", "443"),
    "combined.example.net": ("failed", "/etc/haproxy/combined.pem"),
    "taken-port.example.net": ("failed", "never answered"),
    "moved-root.example.net": ("failed", "404"),
    "as-user.example.net": ("failed", "deploy's crontab"),
}


def results_of(tmp_path_factory, kind, subnet, further_plays, **keys):
    name = f"one{kind[:4]}"
    site = one_host_site.write_twin(
        tmp_path_factory.mktemp(name) / "site", name, subnet, False, further_plays
    )
    with cluster(site, name):
        one_host_site.change_system(site, name, load=one_host_site.POSTS)
        return rehearse(site, name, kind, 10, **keys)


@pytest.fixture(scope="module")
def jobs(tmp_path_factory):
    return results_of(
        tmp_path_factory,
        "jobs",
        "10.77.242.0/24",
        one_host_site.FURTHER_JOBS + job_site.HIDDEN_FAILURES,
        longest_outage="5s",
    )


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    return results_of(tmp_path_factory, "certificates", "10.77.243.0/24", one_host_site.FURTHER_CERTIFICATES)


def check(item, status, fact):
    assert item.status == status, item
    assert fact in " ".join([item.sentence, *item.why, item.log, *item.where]), item
    if status == "failed":
        assert any(".yml:" in place for place in item.where), item


@pytest.mark.parametrize("name", JOBS)
def test_a_job_has_its_result_with_the_fact_that_explains_it(jobs, name):
    check(by_name(jobs)[name], *JOBS[name])


def test_a_timer_that_a_playbook_has_switched_off_is_left_out(jobs):
    assert "standby.timer" not in by_name(jobs)


def test_the_outage_of_a_job_that_stops_the_database_is_judged(jobs):
    ((from_s, to_s),) = by_name(jobs)["cold-backup.timer"].periods_s
    assert "outage" in kinds(jobs)
    assert from_s - 1 <= max(jobs.outages, key=lambda outage: outage.length_s).from_s <= to_s


@pytest.mark.parametrize("name", CERTIFICATES)
def test_a_certificate_has_its_result_with_the_fact_that_explains_it(certificates, name):
    check(by_name(certificates)[name], *CERTIFICATES[name])


def test_a_certificate_of_another_authority_is_only_listed(certificates):
    assert by_name(certificates)["forum1"].status == "listed"
