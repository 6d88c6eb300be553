# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steps of a renewal, on a simulated host whose clients renew a certificate some days before its end."""

import time
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals import renewing
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.certificates import (  # noqa: E501
    as_text,
    parse_certificate,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.site_jobs import (
    Job,
    JobRun,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.answers import RETURNED, allowed
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Listener,
    SiteMap,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_report import Attempt
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.authority import (
    Issuer,
    create_authority,
)
from cryptography import x509

AUTHORITY = create_authority("unit")
ISSUER = Issuer(AUTHORITY[1])
KEY_HOLDER = x509.load_pem_x509_certificate(ISSUER.server_identity("shop.test").encode())
DAY_S = 86400


def new_certificate():
    return as_text(x509.load_pem_x509_certificate(ISSUER.issue(["shop.test"], KEY_HOLDER).encode()))


@dataclass
class Site:
    """It stands for the runner and for the stand-in. A job is its gap and its client's window, in days."""

    jobs: list = field(default_factory=list)
    reloads: list = field(default_factory=list)
    """The gaps of the jobs that only reload the server, in days."""
    has_hook: bool = True
    server: str = "nginx.service"
    renewer_sleep_s: int = 0
    server_sleep_s: int = 0
    agent_at_start: str = ""
    left_s = 1800
    origins = ()
    paths = None

    def __post_init__(self):
        self.stored = self.served = new_certificate()
        self.orders = []
        self.idle_s = 0
        plan = SimpleNamespace(nodes=[SimpleNamespace(name="web1", address="10.0.0.1")], members=["web1"])
        self.rehearsing = SimpleNamespace(
            run=SimpleNamespace(plan=plan, start_wall_ns=0),
            fault=SimpleNamespace(rehearsal=None),
            hosts=SimpleNamespace(by_name={"web1": self}),
        )

    def renew(self, window_days, agent="certbot"):
        if parse_certificate(self.stored).not_valid_after_utc - datetime.now(UTC) < timedelta(window_days):
            self.stored = new_certificate()
            self.served = self.stored if self.has_hook else self.served
            facts = {"names": ["shop.test"], "caller": "10.0.0.1", "status": "valid", "problem": ""}
            self.orders.append(
                Attempt(wall_s=time.time(), agent=agent, answered_at=[], is_checked=True, **facts)
            )

    def list_jobs(self):
        jobs = [*self.jobs, *((gap, None) for gap in self.reloads)]
        return [
            Job(host="web1", name=str(job), handle={"days": job}, mentions_acme=bool(job[1])) for job in jobs
        ]

    def run_all(self, jobs, _limit_s):
        runs = []
        for job in jobs:
            from_s = time.time()
            if job.mentions_acme:
                self.renew(job.handle["days"][1])
            else:
                self.served = self.stored
            runs.append(JobRun(job=job, has_ended=True, status=0, from_s=from_s, to_s=time.time()))
        return runs

    def pause(self, seconds):
        self.idle_s += seconds
        if self.server.startswith("postfix") and self.idle_s > 100:
            self.served = self.stored

    def ask_in_turn(self, _task, question):
        if question["unit"] == self.server and self.agent_at_start:
            self.renew(30, self.agent_at_start)

    def ask(self, _host, task, question, model):
        return model.model_validate(allowed(getattr(self, task)(**question), RETURNED[task]))

    def find_certificates(self, issuer):
        return {"found": [["/etc/shop.pem", self.stored]], "is_complete": True}

    def replace_certificates(self, paths, replacements, older_s):
        changed = paths if self.stored in replacements else []
        self.stored = replacements.get(self.stored, self.stored)
        return {"paths": changed}

    def served_certificates(self, address, ports, names):
        self.idle_s = 0
        return {"served": [[443, "shop.test", self.served]]}

    def job_gap(self, handle, title):
        return {"gap_s": handle["days"][0] * DAY_S}

    def find_loops(self, paths, servers):
        beside = {"unit": "certbot.docker.service", "may_renew": True, "sleep_s": self.renewer_sleep_s}
        return {"loops": [beside, {"unit": self.server, "sleep_s": self.server_sleep_s}]}

    def end_sleeps(self, unit):
        if unit == self.server:
            self.served = self.stored
        else:
            self.renew(30)
        return {"goes_on": True}

    def check_challenges(self, _seconds):
        return True

    def ordered_names(self):
        return []

    def attempts(self):
        return self.orders


@pytest.mark.parametrize(
    ("facts", "status", "words"),
    [
        ({"jobs": [(1, 30)]}, "passed", ""),
        ({"jobs": [(7, 30)]}, "passed", ""),
        ({"jobs": [(7, 5)]}, "failed", "7 days"),
        ({"jobs": [(31, 30)]}, "failed", "31 days"),
        ({"jobs": [(62, 1000)]}, "passed", ""),
        ({"jobs": [(92, 1000)]}, "failed", "90 days"),
        ({"jobs": [(92, 30), (1, 30)]}, "passed", ""),
        ({"jobs": [(92, 1000), (1, 30)]}, "passed", ""),
        ({"jobs": [(1, 30)], "has_hook": False}, "failed", "443"),
        ({"jobs": [(1, 30)], "has_hook": False, "reloads": [366, 7]}, "passed", ""),
        ({"jobs": [(1, 30)], "has_hook": False, "reloads": [366, 62]}, "not checked", "62 days"),
        ({"jobs": [(1, 30)], "has_hook": False, "reloads": [366]}, "failed", "366 days"),
        ({"jobs": [(1, 30)], "reloads": [366]}, "passed", ""),
        ({"jobs": [(1, 30)], "has_hook": False, "reloads": [366], "server": "postfix.service"}, "passed", ""),
        ({"jobs": [(1, 30)], "has_hook": False, "server": "postfix@-.service"}, "passed", ""),
        ({"renewer_sleep_s": 43200, "has_hook": False, "server_sleep_s": 21600}, "passed", ""),
        ({"renewer_sleep_s": 43200, "has_hook": False}, "failed", "443"),
        ({"renewer_sleep_s": 60 * DAY_S}, "failed", "60 days"),
        ({"agent_at_start": "Caddy"}, "passed", "restart of nginx"),
        ({"agent_at_start": "certbot"}, "failed", "restart"),
        ({"agent_at_start": "CertbotACMEClient/2.1.0 Authenticator/nginx"}, "failed", "restart"),
        ({}, "failed", "no job ordered"),
    ],
)
def test_a_certificate_passes_only_if_it_is_renewed_in_time_and_served(monkeypatch, facts, status, words):
    site = Site(**facts)
    site_map = SiteMap(listeners=[Listener(end=End(host="web1", unit=site.server), port="443")])
    monkeypatch.setattr(renewing, "Authorities", lambda _paths: SimpleNamespace(own=lambda: AUTHORITY))
    monkeypatch.setattr(
        renewing.Cartographer, "of_plan", lambda *_: SimpleNamespace(sockets=lambda: site_map)
    )
    monkeypatch.setattr(renewing, "RELOAD_S", 0)
    monkeypatch.setattr(renewing, "OWN_ORDER_S", 0)
    (item,) = renewing.Renewing(site, site).items()
    assert item.status == status, item
    assert words in " ".join([item.sentence, *item.why])
