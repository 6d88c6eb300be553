"""Testinfra tests of the balancers."""

import pytest

testinfra_hosts = ["ansible://lb"]


@pytest.mark.parametrize("name", ["haproxy", "keepalived"])
def test_the_service_runs(host, name):
    """Both balancers are ready to serve."""
    assert host.service(name).is_running


def test_the_floating_address_counts_visits(host):
    """This request needs every tier."""
    address = host.ansible.get_variables()["floating_ip"]
    assert host.check_output("curl -fsS -m 2 %s", f"http://{address}/visits").isdigit()
