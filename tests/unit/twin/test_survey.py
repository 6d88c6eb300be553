# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `testbed new` proposes from a repository; no Ansible runs here."""

from __future__ import annotations

from ipaddress import IPv4Address, IPv4Interface, IPv4Network

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey import (
    files,
    packages,
    writing,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.hosts import (
    cut_down,
    describe_hosts,
    hosts_of_play,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.networks import networks_around
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.plays import Play
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.variables import (
    UNKNOWN,
    Variables,
)
from ansible_collections.foundation.testbed.tests.support.surveys import (
    TWO,
    cluster_of,
    cluster_text,
    interfaces_of,
    inventory_of,
    marks_of,
    proposed,
    role,
)
from hypothesis import example, given
from hypothesis import strategies as st


@pytest.mark.parametrize(
    ("name", "variables", "expected"),
    [
        ("a", {"ansible_host": "10.1.0.5"}, "10.1.0.5"),
        ("a", {"ansible_ssh_host": "10.1.0.5"}, "10.1.0.5"),
        ("10.1.0.5", {}, "10.1.0.5"),
        ("a", {"ansible_host": "{{ private_ip }}", "private_ip": "10.1.0.5"}, "10.1.0.5"),
        ("a", {"ansible_host": "{{ net }}.{{ 2 + id }}", "net": "10.1.0", "id": 3}, "10.1.0.5"),
        ("a", {"ansible_host": "{{ ips[inventory_hostname] }}", "ips": {"a": "10.1.0.5"}}, "10.1.0.5"),
        ("a", {"ansible_host": {"__ansible_unsafe": "10.1.0.5"}}, "10.1.0.5"),
        ("a", {"ansible_host": "127.0.0.1", "ansible_port": 2222, "ip": "10.1.0.5"}, "10.1.0.5"),
        ("a", {"ansible_host": "127.0.0.1", "ansible_port": 2222}, "10.1.0.11"),
        ("a", {"ansible_host": "{{ ansible_host }}"}, "10.1.0.11"),
        ("a", {"db_host": "10.1.0.11"}, "10.1.0.12"),
        ("a", {}, "10.1.0.11"),
    ],
)
def test_a_host_keeps_its_address_or_gets_a_free_one_beside_the_others(name, variables, expected):
    assert interfaces_of({name: variables, "b": TWO["b"]})[name] == {"eth0": expected}


PUBLIC_LOGIN = {"ansible_host": "198.51.100.17", "private_ip_address": "172.31.4.10"}
OF_EC2 = {"instance_id": "i-00000000000000a00"}


@pytest.mark.parametrize(
    "variables",
    [
        PUBLIC_LOGIN | OF_EC2,
        PUBLIC_LOGIN | {"ec2_id": "i-00000a00"},
        {"public_ip_address": "198.51.100.17", "private_ip_address": "172.31.4.10", **OF_EC2},
        PUBLIC_LOGIN | {"id": "/subscriptions/0/resourceGroups/shop"},
        PUBLIC_LOGIN | {"networkInterfaces": [{"accessConfigs": [{"natIP": "198.51.100.17"}]}]},
        PUBLIC_LOGIN | {"id": "ocid1.instance.oc1.a"},
        PUBLIC_LOGIN | {"openstack": {"addresses": {"shop": [{"OS-EXT-IPS:type": "floating"}]}}},
    ],
)
def test_in_a_cloud_that_translates_addresses_the_private_one_has_the_default_route(variables):
    cluster = cluster_of({"a": variables})
    assert list(cluster["nodes"][0]["interfaces"].items()) == [
        ("eth0", "172.31.4.10"),
        ("eth1", "198.51.100.17"),
    ]
    assert cluster["twin"]["networks"][0] == {"subnet": "172.31.4.0/24"}
    assert marks_of({"a": variables}) == [""]


def test_the_interface_that_a_role_names_is_never_that_of_a_translated_address():
    named = interfaces_of(
        {"a": PUBLIC_LOGIN | OF_EC2}, texts=role(template="{{ ansible_ens5.ipv4.address }}")
    )
    assert list(named["a"].items()) == [("ens5", "172.31.4.10"), ("eth1", "198.51.100.17")]


def test_elsewhere_the_public_address_keeps_the_default_route_with_a_mark():
    assert interfaces_of({"a": PUBLIC_LOGIN})["a"] == {"eth0": "198.51.100.17", "eth1": "172.31.4.10"}
    assert marks_of({"a": PUBLIC_LOGIN}) == ["guessed default route: eth0"]
    assert marks_of({"a": {"ansible_host": "198.51.100.17", **OF_EC2}}) == [""]


@pytest.mark.parametrize("pattern", ["web", "role_Web*"])
def test_a_group_whose_name_does_not_fit_stays_out_of_cluster_yml_with_a_warning(pattern):
    site = {"site.yml": f"- {{hosts: {pattern}, tasks: [ping: {{}}]}}"}
    proposal = proposed(texts=site, groups={"web": ["a", "b"], "role_Web Server": ["a", "b"]})
    cluster = parse_cluster(yaml.safe_load(cluster_text(proposal)), "cluster.yml", {"site"})
    assert cluster.node_groups() == {"web": ["a", "b"]}
    assert any("'role_Web Server'" in warning for warning in proposal.warnings)


def test_a_host_whose_name_does_not_fit_is_left_out_only_if_no_play_uses_it():
    hosts = {**TWO, "Core Switch": {}}
    groups = {"web": ["a", "b"], "switches": ["Core Switch"]}
    proposal = proposed(hosts, texts={"site.yml": "- {hosts: web, tasks: []}"}, groups=groups)
    assert [host.name for host in proposal.hosts] == ["a", "b"]
    assert proposal.other_hosts == ["all", "!web"]
    with pytest.raises(InputError, match="--inventory: given the host 'Core Switch'"):
        proposed(hosts, groups=groups)


def test_hosts_behind_one_forwarded_address_get_their_own():
    found = interfaces_of({name: {"ansible_host": "10.1.0.5"} for name in "ab"})
    assert len({found["a"]["eth0"], found["b"]["eth0"], "10.1.0.5"}) == 3


def test_a_dns_name_for_the_login_becomes_an_alias_unless_hosts_share_it():
    targets = {"a": "a.example.com", "b": "gate.example.com", "c": "gate.example.com", "d": "localhost"}
    nodes = cluster_of({name: {"ansible_host": target} for name, target in targets.items()})["nodes"]
    assert [node.get("aliases") for node in nodes] == [["a.example.com"], None, None, None]


@pytest.mark.parametrize(
    "text",
    [
        'config.vm.define "a" do |m|\n m.vm.network :private_network, ip: "10.1.0.5"\nend\n'
        'config.vm.define :b do |m|\n # ip: "10.9.9.9"\n m.vm.network "private_network", ip: "10.1.0.6"\nend',
        '[{ :name => "a", :ip => "10.1.0.5" },\n { :name => "b", :ip => "10.1.0.6" }]',
    ],
)
def test_a_vagrantfile_gives_the_addresses_of_hosts_that_are_reached_through_localhost(text):
    hosts = {name: {"ansible_host": "127.0.0.1"} for name in "ab"}
    assert interfaces_of(hosts, texts={"Vagrantfile": text}) == interfaces_of(TWO)


def test_a_second_subnet_gets_the_interface_of_the_same_name_and_a_peer_s_address_does_not_count():
    hosts = {
        "a": TWO["a"] | {"storage_ip": "10.2.0.5/26", "peer_ip": "10.2.0.6"},
        "b": TWO["b"] | {"storage_ip": "10.2.0.6/26", "peer_ip": "10.2.0.5"},
    }
    cluster = cluster_of(hosts, shared={"storage_interface": "ens3", "public_interface": "ens4"})
    assert list(cluster["nodes"][0]["interfaces"].items()) == [("ens4", "10.1.0.5"), ("ens3", "10.2.0.5")]
    assert cluster["twin"]["networks"] == [{"subnet": "10.1.0.0/24"}, {"subnet": "10.2.0.0/26"}]


@pytest.mark.parametrize(
    ("texts", "shared", "expected"),
    [
        (role(template="vrrp_instance a {\n interface lan0\n}"), {}, "lan0"),
        (role(template="vrrp_instance a {\n interface {{ x }}\n}"), {"x": "enp0s8"}, "enp0s8"),
        (role(template="{{ ansible_eth1.ipv4.address }}"), {}, "eth1"),
        (role(template="{{ ansible_facts['ens5'].ipv4.address }}"), {}, "ens5"),
        (role(template="-A INPUT -i eno1 -j ACCEPT"), {}, "eno1"),
        (role(tasks="- iptables: {in_interface: ens6}"), {}, "ens6"),
        (role(defaults="r_interface: eth0"), {"r_interface": "eth2"}, "eth2"),
        (role(template="# was eth3\nmethod1"), {"vpn_interface": "wg0", "web_interface": "0.0.0.0"}, "eth0"),
        ({"roles/unused/templates/a.j2": "{{ ansible_eth1 }}"}, {}, "eth0"),
    ],
)
def test_an_interface_gets_the_name_that_the_playbooks_use(texts, shared, expected):
    assert interfaces_of(texts=texts, shared=shared)["a"] == {expected: "10.1.0.5"}


def test_the_address_of_a_vagrantfile_is_on_the_second_interface():
    texts = role(template="{{ ansible_enp0s3 }} {{ ansible_enp0s3 }} {{ ansible_enp0s8 }}")
    found = interfaces_of(texts=texts | {"Vagrantfile": '"a" => "10.1.0.5"'})
    assert found["a"]["enp0s8"] == "10.1.0.5" and "enp0s3" in found["a"]


def test_every_interface_whose_facts_are_read_exists():
    found = interfaces_of(texts=role(template="{{ ansible_eth0 }} {{ ansible_eth1 }} {{ ansible_eth1 }}"))
    assert found["a"]["eth1"] == "10.1.0.5" and "eth0" in found["a"]


@pytest.mark.parametrize(
    ("texts", "shared"),
    [
        ({}, {"api_vip": "10.1.0.100", "vip_netmask": "255.255.255.0"}),
        ({}, {"instances": [{"name": "a", "virtual_ipaddresses": ["10.1.0.100/24 dev eth0"]}]}),
        ({}, {"settings": [{"raw": "vrrp_instance a {\n virtual_ipaddress {\n 10.1.0.100/24\n }\n}"}]}),
        ({}, {"resources": [{"options": "ip=10.1.0.100 cidr_netmask=24", "type": "ocf:heartbeat:IPaddr2"}]}),
        (role(defaults="r_vip: 10.7.0.1"), {"r_vip": "10.1.0.100"}),
        (role(template="virtual_ipaddress {\n 10.1.0.100/24 brd 10.1.0.255\n}"), {}),
        (role(template="virtual_ipaddress { {{ front }} }"), {"front": "10.1.0.100"}),
        (role(tasks="- command: pcs resource create a IPaddr2 ip=10.1.0.100"), {}),
        ({"inventories/production/group_vars/all.yml": "vip: 10.8.0.1"}, {"vip": "10.1.0.100"}),
    ],
)
def test_a_floating_address_is_found(texts, shared):
    assert cluster_of(texts=texts, shared=shared)["twin"]["floating_addresses"] == ["10.1.0.100"]


def test_hosts_without_addresses_join_the_network_of_their_floating_address():
    assert interfaces_of({"a": {}, "b": {}}, shared={"vip": "10.5.0.11"})["a"] == {"eth0": "10.5.0.12"}


@pytest.mark.parametrize(
    ("mentioned", "expected"),
    [
        ([], "10.1.0.0/24"),
        (["10.0.0.0/8"], "10.1.0.0/24"),
        (["10.1.0.0/16", "10.1.0.0/22"], "10.1.0.0/22"),
        (["10.1.0.100/23", "10.1.0.0/28"], "10.1.0.0/23"),
        (["10.1.0.0/29", "10.1.0.1", "10.1.0.2", "10.1.0.3", "10.1.0.4"], "10.1.0.0/28"),
    ],
)
def test_a_network_has_the_prefix_of_the_repository_and_room_for_the_testbed(mentioned, expected):
    around = networks_around([IPv4Address("10.1.0.5")], [IPv4Interface(one) for one in mentioned])
    assert around == [IPv4Network(expected)]


def test_the_router_has_the_address_that_a_variable_gives_it():
    networks = cluster_of(shared={"default_gateway": "10.1.0.254"})["twin"]["networks"]
    assert networks == [{"subnet": "10.1.0.0/24", "gateway": "10.1.0.254"}]


def test_the_lab_keeps_apart_from_the_site_and_from_this_machine():
    hosts = {"a": {"ansible_host": "10.81.0.5"}, "b": {}}
    cluster = cluster_of(hosts, texts={"notes": "10.81.1.7"}, routes=[IPv4Network("10.81.2.0/24")])
    assert cluster["subnet"] == "10.81.3.0/24"


ADDRESSES = st.builds(
    "{}.{}.{}".format,
    st.sampled_from(["10.1", "10.81", "172.16", "192.168", "100.64"]),
    st.integers(0, 12),
    st.sampled_from([0, 1, 2, 3, 11, 12, 100, 253, 254, 255]),
)
NAMES = st.sampled_from(["a", "Web-1.Example.com", "1e3", "007", "no", "null", "1_000", "10.1.0.3", "b_c"])
HOST = st.fixed_dictionaries(
    {},
    optional={
        "ansible_host": ADDRESSES | st.sampled_from(["127.0.0.1", "gate.example.com", "{{ private_ip }}"]),
        "private_ip": ADDRESSES,
        "vip": ADDRESSES,
        "gateway": ADDRESSES,
        "private_interface": st.sampled_from(["eth0", "eth1", "ens3"]),
        "keepalived_interface": st.sampled_from(["eth0", "eth1", "bond0"]),
    },
)


@example({"a": {"ansible_host": "10.1.0.1"}, "007": {"gateway": "10.1.0.11"}}, [])
@given(st.dictionaries(NAMES, HOST, min_size=2), st.lists(ADDRESSES))
def test_every_proposal_is_a_valid_cluster_whose_own_addresses_are_not_the_repository_s(hosts, notes):
    proposal = proposed(hosts, texts={"notes": " ".join(notes)})
    cluster = parse_cluster(yaml.safe_load(cluster_text(proposal)), "cluster.yml", {"site"})
    assert [node.name for node in cluster.nodes] == list(hosts)
    named_routers = {variables.get("gateway") for variables in hosts.values()}
    own = {str(gateway.ip) for gateway in cluster.site.gateways} - named_routers
    own |= {cluster.site.nameserver, *map(str, proposal.layout.invented)}
    assert not own & {*notes, *(value for variables in hosts.values() for value in variables.values())}


@given(st.lists(st.text(st.sampled_from("a1 -#:,[]{}'\"\\@=*!\n\t.é~?"), max_size=6), max_size=4))
def test_arguments_stay_the_same_texts(arguments):
    text = writing.cluster_text("site", "site1", {"arguments": arguments}, proposed())
    assert yaml.safe_load(text)["twin"].get("arguments", []) == arguments


@pytest.mark.parametrize(
    ("playbook", "shared", "expected"),
    [
        ("- {hosts: all}", {}, ["default"]),
        ("- {hosts: all, remote_user: root}", {}, []),
        ("- {hosts: all, remote_user: keyword}", {"ansible_user": "{{ me }}", "me": "admin"}, ["admin"]),
        ("- {hosts: all, tasks: [{ping: , remote_user: other}]}", {}, ["default", "other"]),
        ("- {hosts: all, user: root, tasks: [{user: name=app}]}\n- {hosts: all, remote_user: app}", {}, []),
        (
            "- {hosts: all, vars: {ansible_user: root}, tasks: [{user: {name: app}}]}\n- {hosts: all}",
            {"ansible_user": "app"},
            [],
        ),
        ("- {hosts: all, remote_user: app, tasks: [{user: name=app}]}", {}, ["app"]),
        (
            "- {hosts: a, user: root, tasks: [{user: name=app}]}\n- {hosts: all, remote_user: app}",
            {},
            ["app"],
        ),
    ],
)
def test_a_login_user_exists_unless_the_playbook_creates_it_first(playbook, shared, expected):
    assert proposed(texts={"site.yml": playbook}, shared=shared, default_user="default").users == expected


@pytest.mark.parametrize(
    ("tasks", "expected"),
    [
        ("[get_url: {url: 'https://me:pw@Get.example.com/{{ unknown }}'}]", ["get.example.com"]),
        (
            "[apt_repository: {repo: 'deb [arch=amd64] http://apt.example.com:81 a b'}]",
            ["apt.example.com:81"],
        ),
        ("[{git: {repo: '{{ item }}'}, loop: ['https://git.example.com/a']}]", ["git.example.com"]),
        ("[shell: 'curl https://sh.example.com | sh']", ["sh.example.com"]),
        ("[pip: name=flask]", ["pypi.org", "files.pythonhosted.org"]),
        ("[uri: {url: 'http://10.1.0.6/'}, uri: {url: 'http://localhost/'}, uri: {url: 'http://b/'}]", []),
        ("[apt_repository: {repo: 'deb https://deb.debian.org/debian a b'}]", ["deb.debian.org"]),
        (
            "[copy: {dest: /etc/apt/sources.list, content: 'deb http://ftp.de.debian.org/debian a b'}]",
            ["ftp.de.debian.org"],
        ),
        ("[copy: {dest: /etc/motd, content: 'See https://example.com/'}]", []),
        ("[git: {repo: 'git@git.example.com:acme/shop.git'}]", []),
        ("[get_url: {url: 'https://a.{{ unknown }}/'}, debug: {msg: 'https://example.com'}]", []),
        ("[{get_url: {url: 'https://example.com'}, when: ansible_os_family == 'RedHat'}]", []),
    ],
)
def test_downloads_are_listed_but_not_allowed(tasks, expected):
    proposal = proposed(tasks=tasks)
    assert list(proposal.downloads) == expected
    text = cluster_text(proposal)
    assert "downloads" not in yaml.safe_load(text)["twin"]
    allowed = text.replace("# downloads:", "downloads:").replace("#   - ", "  - ")
    assert parse_cluster(yaml.safe_load(allowed), "cluster.yml", {"site"}).twin.downloads == expected


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"tasks": "[ufw: {}]"}, "Run: ansible-galaxy collection install community.general"),
        ({"tasks": "[acme.db.user: {}]"}, "Run: ansible-galaxy collection install acme.db"),
        ({"tasks": "[include_role: {name: acme.nginx}]"}, "run: ansible-galaxy role install acme.nginx"),
        ({"tasks": "[include: a.yml]"}, "ansible-core 2.19.1 has no `include` (site.yml:2)"),
        ({"tasks": "[ansible.builtin.dnf: {}]"}, "Red Hat's family (dnf in site.yml:2)"),
        ({"tasks": "[include_tasks: a.yml]", "texts": {"a.yml": "- action: yum name=a"}}, "yum in a.yml:1"),
        ({"tasks": "[win_service: {}]"}, "no Windows hosts for win_service"),
        ({"texts": {"site.yml": "- {hosts: localhost, tasks: [route53: {}]}"}}, "route53 cannot reach"),
        ({"tasks": "[apt_repository: {repo: 'ppa:a/b'}]"}, "Ubuntu's PPAs"),
        ({"texts": {"site.yml": "- {hosts: localhost, tasks: [service: {}]}"}}, "services of the controller"),
        ({"texts": {"site.yml": "- {hosts: all, vars_prompt: [name: release]}"}}, "Set release with -e"),
        ({"tasks": "[command: swapon -a]"}, "`provider: vm`"),
        ({"tasks": "[apk: {}]"}, "Set image.from"),
        ({"tasks": "[apt_repository: {repo: 'ppa:a/b'}]"}, "Set image.from"),
        ({"tasks": "[apt_repository: {repo: 'deb http://deb.debian.org/debian a b'}]"}, "Debian's mirror"),
        (
            {
                "tasks": "[template: {src: a.j2, dest: /etc/apt/sources.list}]",
                "texts": {"templates/a.j2": "deb http://security.debian.org/debian-security a b"},
            },
            "Debian's mirror security.debian.org",
        ),
        ({"tasks": "[git: repo=git@git.example.com:acme/shop.git]"}, "git.example.com (site.yml:2) over ssh"),
        ({"tasks": "[git: {repo: 'ssh://git@git.example.com:7999/a'}]"}, "git.example.com (site.yml:2) over"),
        ({"tasks": "[git: {repo: 'git.example.com:acme/shop.git'}]"}, "git.example.com (site.yml:2) over"),
        ({"tasks": "[pip: {name: 'git+ssh://git@git.example.com/a'}]"}, "git.example.com (site.yml:2) over"),
        ({"tasks": "[command: 'git clone git://git.example.com/a']"}, "git.example.com (site.yml:2) over"),
        ({"tasks": "[command: 'git clone git@gitlab:a.git']"}, "gitlab (site.yml:2) over"),
        ({"shared": {"ansible_python_interpreter": "/usr/bin/python2"}}, "python2, which Debian 12 lacks"),
        ({"shared": {"ansible_connection": "winrm"}}, "remove a and b from its nodes"),
        ({"texts": role(template="server 10.1.0.77")}, "mention 10.1.0.77, which no node has"),
        ({"texts": {"site.yml": "- {hosts: other}"}}, "No play matches"),
        ({"hosts": {f"h{number}": {} for number in range(200)}}, "--hosts-per-group"),
        ({"texts": {"site.yml": "- {hosts: all, vars_files: [my.yml]}"}}, "no my.yml (site.yml:1)"),
        ({"tasks": "[include_tasks: a.yaml]", "texts": {"a.yml": "[]"}}, "no a.yaml (site.yml:2)"),
        ({"tasks": "[expect: {}]"}, "add `packages: [python3-pexpect]` under `image`"),
        ({"tasks": "[{expect: {}, failed_when: a.rc > 1}]"}, "need python3-pexpect"),
        ({"tasks": "[ufw: {}, apt: {name: ufw}]"}, "need ufw (site.yml:2)"),
        ({"tasks": "[service: {name: rsyslog.service}]"}, "need rsyslog (site.yml:2)"),
        ({"tasks": "[template: src=a.j2 dest=/a]"}, "no a.j2 (site.yml:2)"),
        ({"hosts": {name: {"ansible_host": "x.org"} for name in "ab"}}, "a and b are one machine, x.org"),
        ({"tasks": "[apt: {name: [curl, etcd]}]", "packages": {"curl"}}, "no package etcd (site.yml:2)"),
        (
            {"tasks": "[{apt: 'pkg={{ item }} state=latest', with_items: [a1]}]", "packages": {"b"}},
            "package a1 ",
        ),
        (
            {"tasks": "[package: {name: 'a1,b1=2'}, apt_repository: {}]", "packages": {"b"}},
            "a1 (site.yml:2) and b1",
        ),
    ],
)
def test_what_will_not_work_is_said_beforehand(options, words):
    assert words in "\n".join(proposed(**options).warnings)


@pytest.mark.parametrize(
    "options",
    [
        {"tasks": "[sysctl: {}, apt: {}, command: swapoff -a]"},
        {"tasks": "[apt: name=git, git: repo=git@b:a.git, git: repo=ssh://10.1.0.6/a, git: repo=/srv/a.git]"},
        {"tasks": "[command: git config user.email me@example.com, command: 'git show HEAD:a.txt']"},
        {"tasks": "[command: docker --version, service: {name: docker, state: stopped}]"},
        {"tasks": "[{command: docker build ., delegate_to: localhost}, debug: {msg: docker run it}]"},
        {"tasks": "[include: a.yml]", "texts": {"a.yml": "[]"}, "version": "2.15.13"},
        {"tasks": "[{block: [yum: {}], when: \"ansible_facts['os_family'] == 'RedHat'\"}]"},
        {"tasks": "[include_tasks: '{{ ansible_os_family }}.yml']", "texts": {"RedHat.yml": "- yum: {}"}},
        {"tasks": "[include_tasks: a.yml]", "texts": {"a.yml": "- include_tasks: a.yml"}},
        {"tasks": "[include_tasks: a.yml]", "texts": {"a.yml": "- [broken"}},
        {"shared": {"ansible_python_interpreter": "/usr/bin/env python3"}},
        {"texts": {"site.yml": "- {hosts: all, vars_files: [[own.yml, a.yml], '{{ b }}.yml']}", "a.yml": ""}},
        {"tasks": "[{include_vars: a.yml, ignore_errors: true}, {include_vars: a.yml, when: a.stat.exists}]"},
        {"tasks": "[template: {src: a.j2}]", "texts": {"roles/parent/templates/a.j2": "a"}},
        {"shared": {"ansible_ssh_common_args": "-o ProxyJump=admin@10.1.0.2"}},
        {"hosts": {name: {"ansible_host": "<IP>"} for name in "ab"}},
        {"hosts": {name: {"ansible_host": "x.org", "ansible_port": ord(name)} for name in "ab"}},
        {"hosts": {name: {"ansible_host": "127.0.0.1"} for name in "ab"}},
        {"tasks": "[apt: {name: etcd}]", "packages": None},
        {"tasks": "[{apt: {name: '{{ item }}'}, loop: [python3-pexpect]}, expect: {}]"},
        {"tasks": "[shell: apt-get install -y rsyslog, service: {name: rsyslog}]"},
        {"tasks": "[apt: {name: '{{ unknown }}'}, expect: {}]"},
        {"tasks": "[{expect: {}, when: unknown}, {expect: {}, delegate_to: localhost}]"},
        {"tasks": "[apt: {name: etcd, state: absent}, apt: {name: ['a*', '{{ b }}']}]", "packages": {"b"}},
        {
            "tasks": "[{apt: {name: etcd}, when: unknown}, {apt: {name: etcd}, failed_when: false}]",
            "packages": {"b"},
        },
        {"tasks": "[apt_repository: {}, apt: {name: etcd}]", "packages": {"b"}},
        {"tasks": "[copy: {dest: /etc/apt/sources.list.d/a.list}, apt: {name: etcd}]", "packages": {"b"}},
        {"tasks": "[shell: ./setup.sh, apt: {name: etcd}]", "packages": {"b"}},
        {"tasks": "[{apt: {name: '{{ item.a }}'}, loop: [{a: b1, c: d1}]}]", "packages": {"b1"}},
    ],
)
def test_what_will_work_or_is_never_run_gets_no_warning(options):
    assert proposed(**options).warnings == []


@pytest.mark.parametrize(
    "options",
    [
        {"tasks": "[apt: name=docker.io, command: docker run -d nginx]"},
        {"tasks": "[shell: cd /srv && docker compose -f a.yml up -d]"},
        {"tasks": "[command: {argv: [/usr/bin/docker-compose, up]}]"},
        {"tasks": "[community.docker.docker_compose_v2: {}]"},
        {"tasks": "[containers.podman.podman_container: {}]"},
        {"tasks": "[systemd: {name: docker.service, state: started}]"},
        {"texts": role(template="[Service]\nExecStart=/usr/bin/podman run --rm nginx")},
        {"texts": role(template="[Container]\nImage=nginx")},
    ],
)
def test_a_site_that_runs_containers_gets_the_key_and_the_room_for_them(options):
    text = cluster_text(proposed(**options))
    cluster = yaml.safe_load(text)
    assert cluster["twin"]["runs_containers"] and {"disk", "pids"} < set(cluster["resource_limits"])
    assert "provider: vm" not in text


@pytest.mark.parametrize("task", ["docker_swarm: {}", "command: docker swarm init", "apt: name=kubeadm"])
def test_a_site_with_swarm_or_kubernetes_is_told_to_use_virtual_machines(task):
    proposal = proposed(tasks=f"[{task}]")
    (warning,) = (warning for warning in proposal.warnings if "Kubernetes" in warning)
    assert "`provider: vm`" in warning and "\n# provider: vm" in cluster_text(proposal)


def test_a_package_that_another_one_provides_counts_as_available():
    listing = "Package: exim4\nProvides: mail-transport-agent, default-mta (= 4)\nBreaks: exim\n"
    assert packages.parse_names(listing) == {"exim4", "mail-transport-agent", "default-mta"}


def test_no_value_of_a_vault_is_written_or_said():
    shared = {
        "ansible_user": "{{ login }}",
        "login": "hidden",
        "vip": "10.66.0.1",
        "url": "https://hidden.org",
    }
    hosts = {"a": {"ansible_host": "{{ real }}", "real": "10.66.0.5"}, "b": TWO["b"]}
    secrets = ["login", "vip", "url", "real"]
    proposal = proposed(hosts, "[get_url: {url: '{{ url }}'}]", shared=shared, secrets=secrets)
    said = "\n".join([cluster_text(proposal), *proposal.warnings])
    assert "hidden" not in said and "10.66." not in said and UNKNOWN not in said
    assert "The ansible_host of a comes from a vault" in said and "A login user comes from a vault" in said


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        (None, None),
        ("http://10.1.0.100/?a=1", "http://10.1.0.100/?a=1"),
        ("redis://10.1.0.100", "redis://10.1.0.100"),
        ("curl -f http://web/", "curl -f http://web/"),
    ],
)
def test_the_load_stays_open_unless_it_is_given(given, expected):
    system = writing.system_text("site", given)
    assert yaml.safe_load(system).get("load") == expected
    assert "10.1.0." not in system.replace(given or "no load", "")
    assert "\nunits: {} # the first `testbed up` fills in what the playbooks have started\n" in system


@pytest.mark.parametrize(
    ("pattern", "expected"),
    [("web", True), ("db:web", True), (["db", "w*"], True), ("all:!web", False), ("web:&db", False),
     ("web[0]", True), ("~^a$", True), ("{{ target }}", True), ("{{ x | default('db') }}", False),
     ("db", False)],
)  # fmt: skip
def test_a_play_has_the_hosts_of_its_pattern(pattern, expected):
    assert ("a" in hosts_of_play(Play(pattern), inventory_of(TWO).patterns())) is expected


@given(
    st.dictionaries(st.sampled_from("pqrs"), st.lists(st.sampled_from("abcdefgh"), unique=True), min_size=1),
    st.integers(1, 3),
)
def test_cutting_down_leaves_enough_of_each_group_and_no_more_than_all_groups_need(groups, count):
    inventory = inventory_of({}, groups)
    hosts = cut_down(list(describe_hosts(inventory, []).values()), count)
    for group, members in groups.items():
        assert sum(group in host.groups for host in hosts) >= min(count, len(members))
    assert len(hosts) <= count * len(groups)
    assert all(host.groups == inventory.groups_of(host.name) for host in hosts)


def test_too_many_hosts_are_refused_with_the_option_that_helps():
    hosts = {f"h{number}": {} for number in range(251)}
    with pytest.raises(InputError, match="given 251 hosts; allowed: at most 250; try --hosts-per-group 2"):
        proposed(hosts)
    assert len(proposed(hosts, per_group=2).hosts) == 2


@given(st.text("{}ab|().[]' 0"))
def test_no_template_raises(text):
    Variables({"a": "{{ b }}", "b": ["{{ a }}"], "c": "{{" + text + "}}"})["c"]


def test_a_template_runs_no_lookup_and_reaches_no_python():
    variables = Variables({"a": "{{ lookup('pipe', 'true') }}", "b": "{{ ''.__class__.__mro__ }}"})
    assert dict(variables) == {"a": UNKNOWN, "b": UNKNOWN}


def test_only_so_many_files_of_a_repository_are_read(tmp_path, monkeypatch):
    monkeypatch.setattr(files, "MAX_FILES", 3)
    (tmp_path / "0").write_text("x" * (files.MAX_FILE_BYTES + 1))
    for name in "abcde":
        (tmp_path / name).write_text(name)
    repository = files.Files(tmp_path)
    assert list(repository.texts_below(tmp_path)) == ["a", "b"]
    assert repository.is_cut_short
