# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which services count as the work of the playbooks, and how they become tiers."""

from __future__ import annotations

import random

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey, Unit, short_unit
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.tier_proposal import (
    propose_managed,
    propose_tiers,
    with_managed,
)

BALANCERS = {"lb1": ["keepalived", "haproxy"], "lb2": ["haproxy", "keepalived"]}
WEB = {"web1": ["nginx"], "web2": ["nginx"]}
GROUPS = {"lb": ["lb1", "lb2"], "web": ["web1", "web2"]}
TIERS = {"lb": ["haproxy", "keepalived"], "web": ["nginx"]}
BASE = ("ssh", "cron", "dbus", "systemd-journald", "user@1000")
EVERYONE = [*BALANCERS, *WEB]


def with_unit(services, unit):
    return {host: [*units, unit] for host, units in services.items()}


CASES = {
    "a tier for each group": (BALANCERS | WEB, GROUPS, TIERS),
    "no tier for a parent group or a location": (
        BALANCERS | WEB, {"prod": EVERYONE, "east": ["lb1", "web1"], "master": ["lb1"], **GROUPS}, TIERS,
    ),
    "a unit of all hosts joins the tiers that exist": (
        with_unit(BALANCERS | WEB, "fail2ban"), GROUPS,
        {"lb": ["fail2ban", "haproxy", "keepalived"], "web": ["fail2ban", "nginx"]},
    ),
    "all is a tier if no groups cover the hosts": ({"a": ["etcd"], "b": ["etcd"]}, {}, {"all": ["etcd"]}),
    "a group is better than all": (WEB, {"web": ["web1", "web2"]}, {"web": ["nginx"]}),
    "what only one member runs goes under its name": (
        {"lb1": ["haproxy", "keepalived"], "lb2": ["keepalived"], **WEB}, GROUPS,
        {"lb": ["keepalived"], "lb1": ["haproxy"], "web": ["nginx"]},
    ),
    "a name that recalls the unit wins": (
        {"x": ["redis-server"]}, {"backend": ["x"], "redis1": ["x"]}, {"redis1": ["redis-server"]},
    ),
    "a purpose is better than a place": (
        {"x": ["postgresql@15-main"]}, {"eu_west": ["x"], "store": ["x"]}, {"store": ["postgresql@15-main"]},
    ),
    "a host in two groups has two tiers": (
        {"a": ["nginx"], "b": ["nginx", "mariadb"], "c": ["mariadb"]}, {"web": ["a", "b"], "db": ["b", "c"]},
        {"web": ["nginx"], "db": ["mariadb"]},
    ),
    "hosts without groups keep their names": (
        {"10.0.0.1": ["nginx"], "DB.example.com": ["mariadb"]}, {},
        {"10.0.0.1": ["nginx"], "DB.example.com": ["mariadb"]},
    ),
    "a host without services has no tier": (
        {**WEB, "bastion": []}, {**GROUPS, "jump": ["bastion"]}, {"web": ["nginx"]},
    ),
    "a group hides the host of its name": (
        {"web": ["nginx", "redis"], "other": ["nginx"]}, {"web": ["web", "other"]}, {"web": ["nginx"]},
    ),
    "nothing runs": ({"a": []}, {}, {}),
}  # fmt: skip


@pytest.mark.parametrize(("services", "groups", "tiers"), CASES.values(), ids=CASES)
def test_services_are_grouped_by_the_fewest_and_most_telling_groups(services, groups, tiers):
    assert list(propose_tiers(services, groups).items()) == list(tiers.items())


def random_site(rng):
    hosts = [f"h{number}" for number in range(rng.randint(1, 8))]
    groups = {
        f"g{number}": rng.sample(hosts, rng.randint(1, len(hosts))) for number in range(rng.randint(0, 5))
    }
    services = {host: set() for host in hosts}
    for number in range(rng.randint(0, 6)):
        for host in rng.choice([*groups.values(), rng.sample(hosts, rng.randint(1, len(hosts)))]):
            services[host].add(f"u{number}")
    return services, groups


@pytest.mark.parametrize("seed", range(3))
def test_the_tiers_of_a_host_have_exactly_its_services_and_no_tier_is_spare(seed):
    rng = random.Random(seed)
    for _ in range(300):
        services, groups = random_site(rng)
        members = {"all": list(services), **{host: [host] for host in services}, **groups}
        tiers = propose_tiers(services, groups)
        placed = {name: {(host, unit) for host in members[name] for unit in tiers[name]} for name in tiers}
        wanted = {(host, unit) for host in services for unit in services[host]}
        assert set().union(*placed.values()) == wanted
        for name in tiers:
            assert set().union(*(placed[other] for other in tiers if other != name)) != wanted
        assert propose_tiers(services, dict(reversed(groups.items()))) == tiers


@pytest.mark.parametrize(
    ("unit", "counts"),
    [
        (Unit(name="nginx.service"), True),
        (Unit(name="postgresql@15-main.service"), True),
        (Unit(name="app.service", file_state="disabled"), True),
        (Unit(name="slow.service", state="activating", sub_state="start"), True),
        (Unit(name="sshguard.service"), True),
        (Unit(name="postgresql.service", sub_state="exited", is_one_shot=True), False),
        (Unit(name="nftables.service", sub_state="start", is_one_shot=True), False),
        (Unit(name="stopped.service", state="inactive", sub_state="dead"), False),
        (Unit(name="of-the-image.service", is_touched=False), False),
        (Unit(name="run-u7.service", is_transient=True), False),
        (Unit(name="docker.socket"), False),
        (Unit(name="docker.service", is_triggered=True), True),
        (Unit(name="on-demand.service", is_triggered=True, file_state="static"), False),
        (Unit(name="only-its-socket-is-enabled.service", is_triggered=True, file_state="indirect"), False),
        (Unit(name="job-of-a-timer.service", is_triggered=True, file_state="disabled"), False),
        *((Unit(name=f"{name}.service"), False) for name in BASE),
        (Unit(name="foundation-testbed-exporter.service"), False),
    ],
    ids=lambda value: getattr(value, "name", ""),
)  # fmt: skip
def test_only_daemons_of_the_playbooks_count_as_services(unit, counts):
    assert bool(Survey(units=[unit]).services) == counts


def test_a_service_loses_its_suffix_unless_it_would_then_name_another_unit():
    assert short_unit("php8.2-fpm.service") == "php8.2-fpm"
    assert short_unit("web.socket.service") == "web.socket.service"
    assert short_unit("timer.service") == "timer"


def test_of_groups_with_the_same_hosts_a_tier_is_named_after_what_was_started_last():
    services = {host: ["etcd", "haproxy", "patroni"] for host in "abc"}
    groups = {name: list("abc") for name in ("balancers", "etcd_cluster", "postgres_cluster")}
    programs = {host: ["etcd", "haproxy", "patroni", "postgres"] for host in "abc"}
    assert list(propose_tiers(services, groups, programs)) == ["postgres_cluster"]


@pytest.mark.parametrize(("disabled_on", "is_managed"), [("abc", True), ("a", False), ("bc", False)])
def test_a_unit_that_is_disabled_on_all_equal_hosts_and_runs_on_one_is_a_managers(disabled_on, is_managed):
    services = {"a": ["apache2", "pacemaker"], "b": ["pacemaker"], "c": ["pacemaker"]}
    groups = {"cluster": list("abc")}
    managed = propose_managed(
        services, groups, {host: ["apache2"] if host in disabled_on else [] for host in "abc"}
    )
    assert managed == ({"apache2": list("abc")} if is_managed else {})
    tiers = propose_tiers(with_managed(services, managed), groups)
    assert ("apache2" in tiers["cluster"]) == is_managed
