# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a certificate is aged in its files, how its challenge is checked, and what its renewal shows."""

import base64
import http.server
import json
import ssl
import threading
from datetime import UTC, datetime, timedelta

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.acme_clients import move_renewal
from ansible_collections.foundation.testbed.plugins.module_utils.agent.certificate_files import (
    WITHOUT_CERTIFICATES,
    certificates_in,
    with_replaced,
)
from ansible_collections.foundation.testbed.plugins.module_utils.agent.sleeping_loops import (
    long_sleep_s,
    renewing_units,
)
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.gaps import calendar_gap_s, span_s
from ansible_collections.foundation.testbed.plugins.module_utils.linux.engine_containers import Container
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.certificates import (  # noqa: E501
    Certificates,
    Port,
    SiteCertificate,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.renewal_verdicts import (  # noqa: E501
    Renewal,
    renewal_item,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.renewers import (
    Loop,
    Renewer,
    rarest_needed,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.site_jobs import (
    Job,
    JobRun,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_report import Attempt
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server import challenges
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.acme import Acme
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.authority import (
    PROFILES,
    Issuer,
    create_authority,
    end_of,
    lifetime_of,
    names_in,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.challenges import (
    Checked,
    check_challenge,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.stand_in_server.messages import Request
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.origin_events import _effects
from cryptography import x509
from hypothesis import given
from hypothesis import strategies as st

ISSUER = Issuer(create_authority("unit")[1])
PORT = Port("mail1", 993, "shop.test", "dovecot.service")


def pem(der):
    return ssl.DER_cert_to_PEM_cert(der).encode()


@given(st.lists(st.binary(min_size=1, max_size=90), min_size=3, max_size=3, unique=True), st.booleans())
def test_only_the_named_certificate_is_swapped_and_the_swap_can_be_undone(ders, is_encoded):
    old, new, other = ders
    chain = pem(old) + pem(other)
    content = b'{"certificate": "%b"}' % base64.b64encode(chain) if is_encoded else chain + b"the key\n"
    swapped = with_replaced(content, {old: new})
    assert list(certificates_in(swapped)) == [new, other]
    assert with_replaced(swapped, {new: old}) == content


@given(st.binary())
def test_a_host_may_send_anything_as_a_certificate(content):
    certificates = Certificates(ISSUER)
    certificates.add_files("web1", [("/x", base64.b64encode(content).decode()), ("/y", repr(content))])
    certificates.add_port(PORT, base64.b64encode(content).decode())
    assert (list(certificates), certificates.others) == ([], {})


def test_an_aged_certificate_keeps_its_key_and_names_and_its_serial_number_says_that_it_is_due():
    fresh = x509.load_pem_x509_certificate(ISSUER.server_identity("shop.test").encode())
    aged = ISSUER.aged(fresh)
    assert (aged.public_key(), names_in(aged)) == (fresh.public_key(), ["shop.test"])
    assert timedelta(days=1) < end_of(aged.serial_number) - datetime.now(UTC) <= timedelta(days=2)


@pytest.fixture
def web_server(monkeypatch):
    """A server on the loopback, whose answers by path the test fills in. It stands for port 80."""
    answers = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, text = answers.get(self.path, (404, ""))
            self.send_response(status)
            self.send_header("Location", text)
            self.end_headers()
            self.wfile.write(text.encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        monkeypatch.setitem(challenges.PORTS, "http", server.server_port)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield answers
        server.shutdown()


@pytest.mark.parametrize(
    ("answer", "address"),
    [
        ((200, "t0ken.print\n"), "127.0.0.1"),
        ((301, "http://central.test/elsewhere"), "127.0.0.1"),
        ((200, "Welcome"), ""),
        ((404, "t0ken.print"), ""),
        ((301, "http://central.test:22/elsewhere"), ""),
        ((301, "/.well-known/acme-challenge/t0ken"), ""),
    ],
)
def test_a_challenge_passes_only_if_an_address_of_the_site_has_its_token(web_server, answer, address):
    web_server |= {"/.well-known/acme-challenge/t0ken": answer, "/elsewhere": (200, "t0ken.print")}
    checked = check_challenge("http-01", "shop.test", "t0ken", lambda _name: ["127.0.0.2", "127.0.0.1"])
    assert (checked.address, bool(checked.problem)) == (address, not address)


@pytest.mark.parametrize(
    ("name", "agent", "checked", "status", "is_checked"),
    [
        ("shop.test", "lego", Checked(address="10.0.0.1"), "ready", True),
        ("shop.test", "lego", Checked(problem="404"), "invalid", True),
        ("*.shop.test", "lego", Checked(problem="404"), "ready", False),
        ("shop.test", "CertbotACMEClient Authenticator/dns-route53", Checked(problem="404"), "ready", False),
    ],
)
def test_in_a_rehearsal_an_order_needs_its_challenge_unless_that_is_by_dns(
    name, agent, checked, status, is_checked
):
    acme = Acme(ISSUER, lambda _names, _caller: None)
    acme.check = lambda *_arguments: checked

    def post(url, payload):
        body = json.dumps({"payload": base64.urlsafe_b64encode(json.dumps(payload).encode()).decode()})
        request = Request(
            "10.0.0.1", "ca.test", "POST", url.removeprefix("https://ca.test"), body.encode(), agent
        )
        return json.loads(acme.answer(request).body)

    order = post("/acme/new-order", {"identifiers": [{"type": "dns", "value": name}]})
    post(post(order["authorizations"][0], {})["challenges"][0]["url"], {})
    assert (acme.orders[0].status, bool(acme.orders[0].checked)) == (status, is_checked)


def attempt(**keys):
    usual = {"wall_s": 1, "names": ["shop.test"], "caller": "10.0.0.1", "agent": "", "status": "valid"}
    return Attempt(**usual | {"problem": "", "answered_at": ["10.0.0.1"], "is_checked": True} | keys)


def run(mentions_acme=True, **keys):
    job = Job(host="web1", name="renew.timer", handle={}, mentions_acme=mentions_acme)
    return JobRun(job=job, has_ended=True, from_s=0, to_s=2, **keys)


@pytest.mark.parametrize(
    ("facts", "status", "title"),
    [
        ({"attempts": [attempt()], "runs": [run(status=1, refused=["far.test"])]}, "passed", ""),
        ({"attempts": [attempt(is_checked=False)]}, "not checked", ""),
        ({"attempts": [attempt()], "stale_ports": [PORT]}, "failed", "A port"),
        ({"attempts": [attempt(is_checked=False)], "stale_ports": [PORT]}, "failed", "A port"),
        (
            {"attempts": [attempt()], "stale_ports": [PORT], "runs": [run(refused=["far.test"])]},
            "not checked",
            "",
        ),
        ({"attempts": [attempt(status="pending")]}, "failed", "The challenge"),
        (
            {"attempts": [attempt(status="invalid", problem="404")], "runs": [run(refused=["x"])]},
            "failed",
            "The",
        ),
        ({"runs": [run(status=0)]}, "failed", "Nothing"),
        ({"runs": [run(mentions_acme=False, refused=["far.test"])]}, "failed", "Nothing"),
        ({"runs": [run(obstacle="it has not ended")]}, "not checked", ""),
    ],
)
def test_the_orders_and_the_ports_decide_which_step_has_failed(facts, status, title):
    certificate = SiteCertificate(["shop.test"], paths={"web1": ["/etc/x.pem"]}, ports=[PORT])
    item = renewal_item(Renewal(certificate, {"10.0.0.1": "web1"}, 0.0, **facts), [])
    assert item.status == status
    assert item.title.startswith(title)


def test_a_certificate_that_no_port_serves_need_not_be_renewed():
    superseded = SiteCertificate(["shop.test"], paths={"web1": ["/etc/letsencrypt/archive/shop/cert1.pem"]})
    assert renewal_item(Renewal(superseded, {}, 0.0, runs=[run(status=0)]), []).status == "not checked"


@pytest.mark.parametrize(("host", "title"), [("mail1", "The challenge"), ("web2", "A port")])
def test_a_stale_port_is_explained_by_a_failed_challenge_of_its_own_host(host, title):
    certificate = SiteCertificate(["shop.test"], paths={"web1": ["/etc/x.pem"]}, ports=[PORT])
    attempts = [attempt(), attempt(caller="10.0.0.2", status="invalid", problem="404")]
    names = {"10.0.0.1": "web1", "10.0.0.2": host}
    item = renewal_item(Renewal(certificate, names, 0.0, attempts=attempts, stale_ports=[PORT]), [])
    assert item.title.startswith(title)


@pytest.mark.parametrize(("target", "address"), [("shop.test", ""), ("central.test", "127.0.0.1")])
def test_a_redirect_leads_only_to_the_places_of_its_own_name(web_server, target, address):
    path = "/.well-known/acme-challenge/t0ken"
    web_server |= {path: (301, f"http://{target}/elsewhere"), "/elsewhere": (200, "t0ken.print")}
    places = iter([["127.0.0.1"], ["127.0.0.1" if target == "central.test" else "127.0.0.2"]])
    asked = []
    checked = check_challenge(
        "http-01", "shop.test", "t0ken", lambda name: asked.append(name) or next(places)
    )
    assert (asked, checked.address) == (["shop.test", target], address)


@pytest.mark.parametrize("lifetime", PROFILES.values())
def test_an_aged_certificate_keeps_the_lifetime_of_its_profile(lifetime):
    key_holder = x509.load_pem_x509_certificate(ISSUER.server_identity("shop.test").encode())
    fresh = x509.load_pem_x509_certificate(ISSUER.issue(["shop.test"], key_holder, lifetime).encode())
    aged = ISSUER.aged(fresh, timedelta(days=3))
    assert aged.not_valid_after_utc - aged.not_valid_before_utc == lifetime == lifetime_of(aged.serial_number)
    assert end_of(aged.serial_number) == aged.not_valid_after_utc


LOOP = Loop(host="web1", unit="certbot.docker.service", may_renew=True, sleep_s=43200)
IDLE = LOOP.model_copy(update={"sleep_s": 0})
RELOADING = Loop(host=PORT.host, unit=PORT.unit, sleep_s=21600)
RARE = Renewer("renew.timer on web1", "web1", 92 * 86400)


@pytest.mark.parametrize(
    ("facts", "status", "has_caveat"),
    [
        ({"attempts": [attempt()], "loops": [LOOP]}, "passed", False),
        ({"attempts": [attempt()], "loops": [LOOP], "restarted": [LOOP.name]}, "passed", True),
        ({"attempts": [attempt(agent="Caddy/2.6")], "restarted": ["caddy on web1"]}, "passed", True),
        ({"attempts": [attempt()], "loops": [IDLE], "restarted": [IDLE.name]}, "not checked", False),
        ({"loops": [IDLE.model_copy(update={"has_cron": True})]}, "not checked", False),
        ({"loops": [IDLE]}, "failed", False),
        ({"loops": [RELOADING]}, "failed", False),
        ({"attempts": [attempt(status="invalid", problem="404")], "loops": [LOOP]}, "failed", False),
        ({"attempts": [attempt()], "stale_ports": [PORT], "loops": [LOOP]}, "failed", False),
        ({"attempts": [attempt()], "stale_ports": [PORT], "loops": [RELOADING]}, "not checked", False),
        (
            {"attempts": [attempt()], "stale_ports": [PORT, PORT._replace(host="b")], "loops": [RELOADING]},
            "failed",
            False,
        ),
        ({"attempts": [attempt()], "too_rare": RARE}, "failed", False),
        ({"attempts": [attempt()], "too_rare": RARE, "obstacle": "no time"}, "not checked", False),
    ],
)
def test_a_loop_or_a_restart_excuses_only_what_it_may_do(facts, status, has_caveat):
    certificate = SiteCertificate(["shop.test"], paths={"web1": ["/etc/x.pem"]}, ports=[PORT])
    item = renewal_item(Renewal(certificate, {"10.0.0.1": "web1"}, 0.0, **facts), [])
    assert (item.status, item.status == "passed" and bool(item.why)) == (status, has_caveat)


@pytest.mark.parametrize(
    ("commands", "places"),
    [
        (["certbot register", "certbot run -d blog.test", "certbot run --domains a.test,SHOP.test"], ["2"]),
        (["certbot run -d blog.test; curl -d shop.test", "dehydrated --cron"], ["1"]),
        (["lego -a \\\n --domains='shop.test' run"], ["0"]),
        (["certbot run -d blog.test"], ["/etc/x.pem"]),
    ],
)
def test_a_finding_never_names_the_task_that_orders_another_certificate(commands, places):
    origins = [
        Origin(host="web1", verb=verb, name=name, place=str(place))
        for place, command in enumerate(commands)
        for verb, name in _effects("shell", {}, {"cmd": command})
    ]
    certificate = SiteCertificate(["shop.test"], paths={"web1": ["/etc/x.pem"]}, ports=[PORT])
    item = renewal_item(Renewal(certificate, {}, 0.0), origins)
    assert [line.split()[0] for line in item.where] == places


def test_a_rare_job_counts_only_if_its_host_has_no_more_frequent_one():
    daily = RARE._replace(gap_s=86400)
    assert rarest_needed([daily, RARE]) == daily
    assert rarest_needed([daily._replace(host="web2"), RARE]) == RARE


def test_the_time_of_acme_sh_moves_with_its_certificate_and_back(tmp_path):
    settings = tmp_path / "shop.test.conf"
    text = "Le_NextRenewTimeStr='2027'\nLe_NextRenewTime='1800000000'\n"
    settings.write_text(text)
    move_renewal(tmp_path / "shop.test.cer", 1000)
    move_renewal(tmp_path / "shop.test.pem", 1000)
    assert settings.read_text() == text.replace("1800000000", "1799999000")
    move_renewal(tmp_path / "shop.test.cer", -1000)
    assert settings.read_text() == text


@pytest.mark.parametrize(
    ("mount", "loops", "renewers"),
    [
        ("/srv/shop", [], ["box.docker.service"]),
        ("/srv/blog", ["box.docker.service"], []),
        ("/run/docker.sock", ["box.docker.service"], ["box.docker.service"]),
        ("/run/docker.sock", [], []),
        ("/srv/blog", ["renew.service"], ["renew.service"]),
    ],
)
def test_a_loop_in_a_container_may_renew_only_what_it_can_reach(mount, loops, renewers):
    container = Container("docker", "1", "box", writes_to=[mount], controls_engine=mount.endswith(".sock"))
    assert renewing_units(["/srv/shop/cert.pem"], [container], loops) == renewers


@given(st.integers(0, 10**6), st.sampled_from([("", 1), ("s", 1), ("m", 60), ("h", 3600), ("d", 86400)]))
def test_only_a_sleep_of_a_minute_or_more_is_that_of_a_loop(number, unit):
    seconds = number * unit[1]
    command = f"sh -c sleep 5; while :; do renew; sleep {number}{unit[0]} & wait; done; sleep infinity"
    assert long_sleep_s(command) == (seconds if seconds >= 60 else 0)


@pytest.mark.parametrize(
    ("calendars", "days"),
    [(["*-*-* 00,12:00"], 0.5), (["quarterly"], 92), (["Mon", "Thu"], 4), (["hourly", "yearly"], 1 / 24)],
)
def test_systemd_says_how_long_the_calendars_of_a_timer_pause(calendars, days):
    assert calendar_gap_s(calendars) == round(days * 86400)


def test_a_time_span_of_systemd_is_read():
    assert span_s("1month 1w 2d 3h 4min 5s 6ms") == 2629800 + 9 * 86400 + 3 * 3600 + 245


@pytest.mark.parametrize(
    ("folder", "is_skipped"),
    [
        ("/var/lib/docker/overlay2", True),
        ("/var/lib/docker/rootfs/overlayfs", True),
        ("/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs", True),
        ("/var/lib/docker/volumes", False),
    ],
)
def test_the_search_skips_the_layers_of_images_but_no_volume(folder, is_skipped):
    assert bool(WITHOUT_CERTIFICATES.fullmatch(folder)) == is_skipped
