# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which ports a firewall redirects or filters, and when a boot has lost its rules."""

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.firewall_look import redirects_in
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.firewall import diagnose_firewall
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import DeployedHost
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.filtered_ports import (
    PortCheck,
    firewall_lacks,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.load_proposal import (
    Entrance,
    outer_entrances,
)
from hypothesis import given
from hypothesis import strategies as st

PORTS = st.integers(1, 65535)
REDIRECTS = (
    "-A PREROUTING -p tcp -m tcp --dport {0} -j REDIRECT --to-ports {1}",
    "-A PREROUTING -p tcp -m multiport --dports {0} -j DNAT --to-destination 10.0.0.1:{1}",
    "tcp dport {0} counter packets 3 bytes 180 redirect to :{1}",
    "tcp dport {{ {0} }} dnat ip to 127.0.0.1:{1}",
)
OTHER_RULES = (
    "-A DOCKER -p tcp -m tcp --dport {0} -j DNAT --to-destination 172.17.0.2:{1}",
    "tcp dport {0} dnat to 10.0.0.2",
    "udp dport {0} redirect to :{1}",
    "tcp dport {0} accept",
)


@given(PORTS, PORTS, st.sampled_from(REDIRECTS))
def test_only_a_redirect_to_the_host_itself_is_read(outer, inner, rule):
    rules = "\n".join([*OTHER_RULES, rule]).format(outer, inner)
    assert list(redirects_in(rules, "10.0.0.1")) == [(outer, inner)]


def test_an_outer_port_belongs_to_the_entrance_that_it_leads_to():
    web = Entrance(("10.0.0.1",), 8080, False)
    others = [web._replace(port=9000), web._replace(addresses=("10.0.0.2",))]
    assert outer_entrances([web, *others], {"10.0.0.1": [(80, 8080)]}) == {web._replace(port=80): web}


def port_check(**open_for):
    """Each caller has the places that are open for it, or None if it does not answer."""

    def host(own):
        def ask(_task, question):
            places = (f"{address}:{port}" for address, port in question["places"])
            return {} if own is None else {"are_open": [place in own for place in places]}

        return SimpleNamespace(ask=ask)

    hosts = SimpleNamespace(by_name={name: host(own) for name, own in open_for.items()})
    return PortCheck(hosts, "observer", {"a": "a", "b": "b"})


@pytest.mark.parametrize(("observer", "filtered"), [(["a:80"], [9100]), (["a:80", "a:9100"], []), (None, [])])
def test_a_port_is_filtered_only_if_it_is_open_for_its_own_host(observer, filtered):
    host = DeployedHost(ports=[22, 80, 6379, 9100])
    port_check(observer=observer, a=["a:22", "a:80", "a:9100"]).note({"a": host})
    assert host.filtered == filtered


@pytest.mark.parametrize(
    ("observer", "hosts"), [(["a:25", "b:25"], [["a"]]), (["b:25"], []), (["a:25"], []), (None, [])]
)
def test_a_firewall_is_missing_only_if_a_filtered_port_has_opened_and_has_not_just_moved(observer, hosts):
    deployed = {"a": DeployedHost(filtered=[25]), "b": DeployedHost(reachable=[25])}
    opened = port_check(observer=observer).opened(deployed)
    assert [lack.nodes for lack in firewall_lacks(opened)] == hosts


@pytest.mark.parametrize(
    ("verbs", "places"), [(["started", "enabled"], ["rule"]), (["started"], ["unit", "rule"])]
)
def test_the_unit_that_loads_the_rules_is_named_only_if_no_task_enables_it(verbs, places):
    origins = [Origin(host="a", verb=verb, name="nftables", place="unit") for verb in verbs]
    origins.append(Origin(host="a", verb="filtered", name="nft", place="rule"))
    assert [line.split()[0] for line in diagnose_firewall(["a"], "", origins).where] == places
