# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The load that the first `up` proposes, from what ports answer and how far each load reaches."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.agent.port_probes import names_in
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Flow,
    Listener,
    SiteMap,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.load_proposal import (
    Candidate,
    Entrance,
    ErrorPage,
    Probe,
    as_load,
    broken_site,
    candidates,
    entrances,
    load_lines,
    rank_of,
    rate_for,
)
from pydantic import ValidationError

FLOATING = Entrance(("10.0.0.10",), 80, True)
SEVERAL = Entrance(("10.0.0.1", "10.0.0.2"), 5000, False)
TIER_OF = {"lb1": "lb", "web1": "web"}


def web(*pages):
    return Probe(
        protocol="http",
        tls=False,
        pages=[{"name": name, "path": "/", "checksum": checksum} for name, checksum in pages],
    )


def reaching(*hosts):
    flows = [
        Flow(caller=End(), callee=End(host=host, unit="u"), port="80", is_load=True, grows=True)
        for host in hosts
    ]
    return SiteMap(flows=flows)


def test_ports_are_asked_at_the_floating_address_first_and_never_on_the_loopback():
    ports = [("lb1", "80", False), ("lb2", "80", False), ("lb1", "9000", True), ("lb1", "53/udp", False)]
    listeners = [Listener(end=End(host=host), port=port, is_local=is_local) for host, port, is_local in ports]
    site_map = SiteMap(listeners=listeners, holders={"10.0.0.10": ["lb1"]})
    found = entrances(site_map, {"lb": ["lb1", "lb2"]}, {"lb1": "10.0.0.1", "lb2": "10.0.0.2"})
    assert found == [FLOATING, SEVERAL._replace(port=80), FLOATING._replace(port=443)]


def test_a_floating_address_that_no_host_holds_leaves_the_ports_of_the_hosts():
    site_map = SiteMap(listeners=[Listener(end=End(host="lb1"), port="80")], holders={"10.0.0.10": []})
    assert entrances(site_map, {"lb": ["lb1"]}, {"lb1": "10.0.0.1"}) == [Entrance(("10.0.0.1",), 80, False)]


def test_the_ports_of_backends_are_asked_at_a_floating_address_and_at_a_tier_without_any_socket():
    site_map = SiteMap(
        listeners=[Listener(end=End(host="web1"), port="8080")], holders={"10.0.0.10": ["lb1"]}
    )
    found = entrances(site_map, {"lb": ["lb1"], "web": ["web1"]}, {"lb1": "10.0.0.1", "web1": "10.0.0.2"})
    forwarded = {(address, port) for address in ("10.0.0.10", "10.0.0.1") for port in (80, 443, 8080)}
    assert {(one.addresses[0], one.port) for one in found} == {("10.0.0.2", 8080), *forwarded}


def test_a_name_counts_only_if_it_has_a_page_of_its_own_and_one_balancer_alone_never():
    probes = {
        FLOATING: web(("", 1), ("typo.example", 1), ("shop.example", 2)),
        SEVERAL._replace(port=80): web(("", 1)),
    }
    assert [(one.entrance, one.name) for one in candidates(probes, ["10.0.0.1"])] == [
        (FLOATING, ""),
        (FLOATING, "shop.example"),
    ]


def test_the_load_that_reaches_more_tiers_wins_and_then_the_one_at_the_floating_address():
    status_page = Candidate(FLOATING, web(), path="/")
    application = Candidate(SEVERAL, web(), path="/")
    shallow = rank_of(status_page, reaching("lb1"), TIER_OF)
    assert rank_of(application, reaching("lb1", "web1"), TIER_OF) > shallow
    assert rank_of(application, reaching("web1"), TIER_OF) < shallow


def test_the_usual_port_of_a_web_site_wins_against_a_console_with_tls():
    console = Candidate(FLOATING._replace(port=2224), Probe(protocol="http", tls=True))
    pages = Candidate(FLOATING, web())
    assert rank_of(pages, reaching("lb1"), TIER_OF) > rank_of(console, reaching("lb1"), TIER_OF)


@pytest.mark.parametrize("tls", [False, True])
@pytest.mark.parametrize(
    "probe",
    [
        {"protocol": "http"},
        {"protocol": "redis"},
        {"protocol": "redis", "master": "main"},
        *({"protocol": kind, "needs_login": True} for kind in ("redis", "postgresql", "mysql", "amqp")),
    ],
)
def test_each_proposal_is_a_valid_load_and_is_a_comment_if_it_lacks_a_login(probe, tls):
    candidate = Candidate(SEVERAL, Probe(tls=tls, **probe), "shop.example", "/a?b=c")
    text = "\n".join(load_lines([candidate, candidate]))
    assert (yaml.safe_load(text) is None) == candidate.probe.needs_login
    assert LoadAndPromises.model_validate(yaml.safe_load(text.replace("# load:", "load:"))).load.url
    assert LoadAndPromises.model_validate({"load": as_load(candidate)}).load.url


@pytest.mark.parametrize("page", [{"name": "a\nb: c"}, {"path": '/"}\nunits: []'}, {"path": "/x\n"}])
def test_a_host_cannot_write_its_own_lines_into_the_file(page):
    with pytest.raises(ValidationError):
        Probe(protocol="http", tls=False, pages=[{"name": "", "path": "/", "checksum": 0, **page}])


def test_names_come_from_lines_that_name_a_server_and_not_from_comments():
    settings = """
    server_name shop.example.com www.shop.example.com *.wild.example.com _; # or other.example.com
    # server_name example.com;
    acl api hdr(host) -i API.example.com
    include /etc/nginx/mime.types;
    """
    assert list(names_in(settings)) == ["shop.example.com", "www.shop.example.com", "api.example.com"]


def test_a_port_that_may_be_random_is_still_asked_but_a_fixed_one_wins():
    end = End(host="lb1")
    listeners = [Listener(end=end, port="2000"), Listener(end=end, port="8080", is_named=True)]
    site_map = SiteMap(listeners=listeners, port_ranges={"lb1": (1024, 65535)})
    fixed, doubtful = entrances(site_map, {"lb": ["lb1"]}, {"lb1": "10.0.0.1"})
    assert (fixed.port, doubtful.port) == (8080, 2000)
    assert rank_of(Candidate(fixed, web()), None, TIER_OF) > rank_of(
        Candidate(doubtful, web()), None, TIER_OF
    )


@pytest.mark.parametrize(
    ("broken_port", "best", "is_broken"),
    [
        (443, None, True),
        (443, (5432, "postgresql", ""), True),
        (443, (9100, "http", ""), True),
        (443, (443, "http", ""), True),
        (443, (443, "http", "www.example.org"), False),
        (443, (80, "http", ""), False),
        (8404, (5432, "postgresql", ""), False),
    ],
)
def test_no_other_load_stands_in_for_a_web_site_that_fails(broken_port, best, is_broken):
    def at(port):
        return Entrance(("10.0.0.1",), port, False)

    error_pages = [{"name": "lists.example.org", "path": "/lists/", "status": 500}]
    probes = {at(broken_port): Probe(protocol="http", tls=True, error_pages=error_pages)}
    candidate = best and Candidate(at(best[0]), Probe(protocol=best[1], tls=True), name=best[2])
    assert bool(broken_site(probes, candidate)) == is_broken


@pytest.mark.parametrize(
    ("status", "pages", "is_broken"),
    [(503, [], True), (502, [], True), (500, [], False), (503, [("www.example.org", 1)], False)],
)
def test_a_backend_does_not_stand_in_for_a_balancer_that_reaches_none(status, pages, is_broken):
    backend = Entrance(("10.0.0.3", "10.0.0.4"), 80, False)
    balancer = web(*pages)
    balancer.error_pages = [ErrorPage(name="", path="/", status=status)]
    probes = {Entrance(("10.0.0.2",), 80, False): balancer, backend: web(("", 1))}
    assert bool(broken_site(probes, Candidate(backend, probes[backend]))) == is_broken


@pytest.mark.parametrize(("answer_s", "rate"), [(0, None), (0.002, None), (0.011, 18), (0.04, 5), (3, 2)])
def test_a_slow_page_is_proposed_with_a_rate_that_the_twin_can_carry(answer_s, rate):
    page = Candidate(FLOATING, web(("", 1)), path="/", contains="Lists", rate=rate_for(answer_s))
    assert yaml.safe_load(load_lines([page])[0])["load"].get("rate") == rate
