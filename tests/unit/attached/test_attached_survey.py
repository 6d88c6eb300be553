# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `testbed new --attach` learns from the user's Ansible, and from the hosts."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible.template import Templar, trust_as_template
from ansible_collections.foundation.testbed.plugins.plugin_utils.attached import site_names, survey
from ansible_collections.foundation.testbed.plugins.plugin_utils.attached.logins import (
    Login,
    UsersInventory,
    login_variables,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.new.new_attached import new_attached
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.request import TwinRequest
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.installation import (
    find_ansible,
)
from hypothesis import given
from hypothesis import strategies as st


def host(group, addresses, *units, reached="10.0.2.15"):
    lines = [
        "   0: 00000000:0050 00000000:0000 0A 00000000:00000000",
        "2: eth0    inet 10.0.2.15/24 scope global",
    ]
    lines += [f"3: eth1    inet {address}/24 scope global eth1" for address in addresses]
    lines += [f"{unit}.service loaded active running A service" for unit in ("ssh", "tailscaled", *units)]
    return survey.read_host([group], [f"10.0.2.2 5 {reached} 22", "\r\n".join(lines)])


def test_the_proposal_leaves_out_shared_addresses_and_what_carries_the_login():
    hosts = {
        "lb1": host("lb", ["10.1.0.1", "10.1.0.100"], "haproxy"),
        "db1": host("db", ["10.1.0.3"], "postgresql@15-main"),
        "lb2": host("lb", ["10.1.0.2"], "haproxy"),
    }
    assert survey.own_addresses(hosts) == {"lb1": "10.1.0.1", "lb2": "10.1.0.2", "db1": "10.1.0.3"}
    assert survey.tiers_of(hosts) == {"lb": ["haproxy"], "db": ["postgresql@15-main"]}
    assert survey.guess_url(hosts) == "http://10.1.0.100/"
    assert survey.choose_sender(hosts) == "db1"
    assert survey.choose_sender({"ci": host("ci", ["10.1.0.9"]), **hosts}) == "ci"


def site_lines(folder, **files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    command = ["sh", "-c", site_names.search_command(str(folder))]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize(
    ("service", "file", "text"),
    [
        ("nginx", "nginx/sites-enabled/shop", "server_name _;\n\tserver_name *.a.org shop.example.com;"),
        ("nginx", "nginx/conf.d/a.conf", "server { server_name shop.example.com; } # old.example.com"),
        (
            "apache2",
            "apache2/sites-enabled/a.conf",
            "#ServerName www.example.com\nServerName shop.example.com",
        ),
        (
            "haproxy",
            "haproxy/haproxy.cfg",
            "acl shop hdr(Host) -i shop.example.com\nserver a a.example.com:80",
        ),
        ("caddy", "caddy/Caddyfile", "https://shop.example.com {\n  reverse_proxy a.example.com {\n }\n}"),
    ],
)
def test_the_name_of_a_site_comes_from_the_enabled_settings_of_a_running_server(
    tmp_path, service, file, text
):
    output = site_lines(tmp_path, **{file: text, "nginx/sites-available/old": "server_name old.example.com;"})
    assert site_names.read_names(output, [service]) == ["shop.example.com"]
    assert site_names.read_names(output, ["redis"]) == []


def attach(folder, monkeypatch, groups=("web",), **lines):
    """Return the files that `new --attach` writes for three hosts; each prints its further `lines`."""
    logins = {}
    for place, name in enumerate(["lb1", "web1", "web2"], 1):
        output = [
            "0: 00000000:0050 00000000:0000 0A ",
            f"2: eth0 inet 10.1.0.{place}/24",
            "2: eth0 inet 10.1.0.100/24" if name == "lb1" else "",
            "nginx.service loaded active running",
            lines.get(name, ""),
        ]
        logins[name] = Login(name, groups, place, "ssh", {}, ["", "\n".join(output)])
    (folder / "hosts").write_text("\n".join(logins))
    monkeypatch.setattr(UsersInventory, "logins", lambda *_arguments: logins)
    monkeypatch.chdir(folder)
    new_attached("site", TwinRequest(inventories=["hosts"]), None, lambda _line: None)
    paths = ("inventories/site/cluster.yml", "roles/site/system.yml")
    return [yaml.safe_load((folder / path).read_text()) for path in paths]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("names", "expected"),
    [
        ({}, None),
        ({"web1": "web1.example.com shop.example.com", "web2": "shop.example.com"}, "shop.example.com"),
        ({"lb1": "shop.example.com", "web1": "a.example.com", "web2": "a.example.com"}, "shop.example.com"),
    ],
)
def test_the_guessed_load_asks_for_the_likeliest_name(tmp_path, monkeypatch, names, expected):
    lines = {name: f"site of nginx: server_name {text};" for name, text in names.items()}
    _cluster, system = attach(tmp_path, monkeypatch, **lines)
    assert system["load"]["url"] == "http://10.1.0.100/"
    assert system["load"].get("headers", {}).get("Host") == expected


@pytest.mark.slow
def test_a_group_whose_name_does_not_fit_stays_out_of_both_files(tmp_path, monkeypatch):
    cluster, system = attach(tmp_path, monkeypatch, groups=["role_Web Server", "web"])
    assert (cluster["nodes"][0]["groups"], list(system["units"])) == (["web"], ["web"])


def test_a_floating_address_is_found_on_an_interface_of_its_own():
    lines = "2: eth0    inet 10.84.1.11/24 scope global\n3: vrrp.51    inet 10.84.1.10/24 scope global"
    read = survey.read_host(["lb"], ["10.0.2.2 5 10.84.1.11 22", lines])
    assert (read.fixed, read.floating) == (["10.84.1.11"], ["10.84.1.10"])


@given(st.text(), st.text())
def test_whatever_a_host_prints_gives_only_plain_names(address, unit):
    read = host("web", [address], unit, reached=address)
    names = site_names.read_names(f"site of nginx: {unit}", ["nginx"])
    assert not set("".join([*read.fixed, *read.floating, *read.services, *names])) & set("{}'\" \n#")


@pytest.mark.slow
def test_new_names_an_inventory_that_ansible_cannot_parse(tmp_path, monkeypatch):
    (tmp_path / "web").write_text("w1\nw2\n")
    (tmp_path / "db").write_text("d1 ansible_host = 10.84.2.21\n")
    logins = {
        name: Login(name, [], 0, "ssh", {}, [f"10.0.2.2 5 {address} 22", f"2: eth0 inet {address}/24"])
        for name, address in (("w1", "10.84.2.11"), ("w2", "10.84.2.12"))
    }
    monkeypatch.setattr(UsersInventory, "logins", lambda *_arguments: logins)
    monkeypatch.chdir(tmp_path)
    lines = []
    new_attached("site", TwinRequest(inventories=["web", "db"]), None, lines.append)
    assert "warning: Ansible cannot parse db as an inventory" in "\n".join(lines)


def test_a_login_is_read_from_settings_variables_and_arguments_without_connecting(tmp_path):
    (tmp_path / "ansible.cfg").write_text(
        "[defaults]\nremote_port=2222\n[ssh_connection]\nssh_args=-F ssh.cfg\n"
    )
    (tmp_path / "hosts").write_text("web1 ansible_ssh_host=127.0.0.9 ansible_ssh_executable=/bin/false\n")
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/all.yml").write_text(
        'ansible_private_key_file: "{{ playbook_dir }}/key"\nansible_become_password: !unsafe "a{{ 1 }}"\n'
    )
    ansible = find_ansible(tmp_path, str(Path(sys.executable).with_name("ansible-playbook")))
    login = UsersInventory(ansible, ["hosts"], ["-u", "admin", "--tags", "web"], []).logins(["web1"])["web1"]
    variables = login_variables(login, ansible, tmp_path / "known_hosts")
    assert variables.items() >= {
        "ansible_host": "127.0.0.9", "ansible_port": "2222", "ansible_user": "admin", "ansible_become": True,
        "ansible_ssh_private_key_file": f"{tmp_path}/key",
    }.items()  # fmt: skip
    assert variables["ansible_ssh_common_args"].startswith(
        f"-o StrictHostKeyChecking=yes -F {tmp_path}/ssh.cfg"
    )
    assert Templar().template(trust_as_template(variables["ansible_become_password"])) == "a{{ 1 }}"
