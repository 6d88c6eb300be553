# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On a host that widens its range, a random port may change, and a fixed one must come back."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import named_ports
from ansible_collections.foundation.testbed.plugins.module_utils.linux import port_range
from ansible_collections.foundation.testbed.plugins.module_utils.linux.sockets import TCP, Socket
from ansible_collections.foundation.testbed.plugins.module_utils.services import PeerGroup
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.wholeness import (
    Part,
    differences,
    unchecked_ports,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import (
    DeployedHost,
    DeployedState,
    Readiness,
    lacks,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.running import Survey
from ansible_collections.foundation.testbed.tests.support.site_maps import link, listener, site_map

GROUP = PeerGroup("db/store", "store.service", ["a", "b"])
WIDE = (1024, 65535)


def widened(*ports, flows=(), ranges=None):
    """Return a map with some listeners; a bare port is one on the host a."""
    listeners = [listener("a/store", port) if isinstance(port, str) else port for port in ports]
    ranges = dict.fromkeys(GROUP.nodes, WIDE) if ranges is None else ranges
    return site_map([GROUP], flows, listeners, port_ranges=ranges)


def named(port):
    return listener("a/store", port, is_named=True)


def bound(port):
    return listener("a/store", port, has_address=True)


def missing(baseline, now):
    return [difference.port for difference in differences(baseline, now, [GROUP])]


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (["22759"], ["9120"]),
        (["22759"], ["40000"]),
        (["40000"], ["22759"]),
        (["5432", "22759"], ["5432", "1500"]),
        (["22759/udp", "22760/udp"], ["9120/udp"]),
        (["22759/udp"], []),
        ([bound("22759/udp")], [bound("9120/udp")]),
    ],
)
def test_a_port_that_the_kernel_has_drawn_is_not_demanded_back(before, after):
    assert missing(widened(*before), widened(*after)) == []


@pytest.mark.parametrize(
    ("before", "after", "port"),
    [
        (["5432"], [], "5432"),
        (["5432", "22759"], ["22759"], "5432"),
        (["5432", "22759"], ["9120"], "5432"),
        (["5432", "40000"], ["9120"], "5432"),
        (["5432"], ["9120/udp", bound("9121/udp"), "/run/store.sock"], "5432"),
        (["5432"], [named("5433")], "5432"),
        ([named("5432")], ["9120"], "5432"),
        ([named("11211/udp")], ["9120/udp"], "11211/udp"),
        ([bound("8125/udp")], ["9120/udp"], "8125/udp"),
        (["8125/udp", listener("b/store", "8125/udp")], ["9120/udp"], "8125/udp"),
        (["443"], ["9120"], "443"),
    ],
)
def test_a_fixed_port_in_the_range_must_come_back(before, after, port):
    assert missing(widened(*before), widened(*after)) == [port]


def test_a_doubtful_port_that_comes_back_on_loopback_alone_is_found():
    (difference,) = differences(widened("5432"), widened(listener("a/store", "5432", is_local=True)), [GROUP])
    assert difference.part == Part.PORT_FOR_OTHERS


@pytest.mark.parametrize("ranges", [{}, {"b": WIDE}, {"a": (10000, 65535)}, {"a": (1024, 5000)}])
def test_a_range_excuses_only_the_ports_in_it_and_only_on_its_host(ranges):
    assert missing(widened("5432", ranges=ranges), widened("40000", ranges=ranges)) == ["5432"]


def test_a_baseline_without_ranges_takes_the_present_ones():
    assert missing(widened("22759", "22759/udp", ranges={}), widened("9120")) == []


def test_peers_may_meet_on_another_random_port_but_must_meet():
    before = widened("22759", flows=[link("b/store", "a/store", "22759")])
    assert missing(before, widened("9120", flows=[link("b/store", "a/store", "9120")])) == []
    assert [one.part for one in differences(before, widened("9120"), [GROUP])] == [Part.LINK]


@pytest.mark.parametrize(
    ("before", "after", "ports"),
    [
        (["8125/udp"], [], ["8125/udp"]),
        (["22759/udp"], ["9120/udp"], []),
        (["8125/udp", "22759/udp"], ["9120/udp"], ["8125/udp"]),
        ([named("8125/udp"), "777/udp", "5432"], [], []),
    ],
)
def test_a_udp_port_that_may_only_have_sent_is_reported_unless_another_replaces_it(before, after, ports):
    assert [one.port for one in unchecked_ports(widened(*before), widened(*after), [GROUP])] == ports


@pytest.mark.parametrize(
    ("before", "after", "is_lacking"),
    [
        (["22759"], [9120], False),
        (["22759"], [40000], False),
        (["40000"], [], False),
        (["5432"], [], True),
        (["5432", "40000"], [9120], True),
        ([named("5432")], [9120], True),
    ],
)
def test_a_restore_has_the_same_rule_for_the_ports_of_unlisted_units(before, after, is_lacking):
    baseline = widened(*before)
    survey = Survey(units=[], ports=[int(one.port) for one in baseline.listeners])
    state = DeployedState(checksum="", hosts={"a": DeployedHost.of(survey)}, site_map=baseline)
    assert bool(list(lacks(state, {"a": Readiness(ports=after, port_range=WIDE)}))) == is_lacking


@pytest.fixture
def kernel(tmp_path, monkeypatch):
    """A folder in place of the kernel's settings."""
    monkeypatch.setattr(port_range, "SETTINGS", tmp_path)
    (tmp_path / "ip_local_reserved_ports").write_text("7000,7100-7102\n")
    return tmp_path


@pytest.mark.parametrize(("text", "reported"), [("32768\t60999\n", None), ("10000\t65535\n", (10000, 65535))])
def test_a_host_reports_its_range_only_if_that_is_widened(kernel, text, reported):
    (kernel / "ip_local_port_range").write_text(text)
    assert port_range.widened_range() == reported


def test_a_port_is_named_by_the_units_settings_its_command_line_a_reservation_or_a_socket_unit(
    kernel, monkeypatch
):
    (kernel / "store/main").mkdir(parents=True)
    (kernel / "store/main/store.conf").write_text("listen 10.0.0.1:5432\nkey a2001 2002b 1.2003 2004.5\n")
    (kernel / "other.conf").write_text("port 2005\n")
    monkeypatch.setattr(named_ports, "SETTINGS", kernel)
    monkeypatch.setattr(named_ports, "command_line", lambda _pid: "store --port=6000")
    holders = dict.fromkeys([5432, 6000, 7102, 7103, *range(2001, 2006)], (50,)) | {8000: (1, 50)}
    units = {Socket(TCP, True, "*", port, "*", 0, pids): "store.service" for port, pids in holders.items()}
    assert {one.port for one in named_ports.named_listeners(units, 1024)} == {5432, 6000, 7102, 8000}
