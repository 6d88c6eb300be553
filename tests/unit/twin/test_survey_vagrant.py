# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `testbed new` takes from a Vagrantfile and from Molecule's platforms."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.distribution import (
    parse_distribution,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.vagrant import Vagrantfile
from ansible_collections.foundation.testbed.tests.support.surveys import (
    cluster_of,
    cluster_text,
    interfaces_of,
    marks_of,
    proposed,
    role,
)
from hypothesis import given
from hypothesis import strategies as st

HOSTS = {
    "front": {"ansible_host": "127.0.0.1", "ansible_port": 2200},
    "store": {"ansible_host": "127.0.0.1", "ansible_port": 2201},
}
LOOP = """
Vagrant.configure("2") do |c|
  BOXES.each do |b|
    c.vm.define b[:name] do |m|
      m.vm.network "private_network", ip: b[:ip]
    end
  end
end
"""
TWO_NETWORKS = """
Vagrant.configure("2") do |c|
  c.vm.define "front" do |m|
    m.vm.network "private_network", ip: "10.84.5.21", netmask: "255.255.254.0"
    m.vm.network "private_network", ip: "10.84.9.21"
  end
  c.vm.define "store" do |m|
    m.vm.network "private_network", netmask: 23,
      ip: "10.84.4.22"
    m.vm.network "private_network", ip: "10.84.9.22"
  end
end
"""
WITH_DISTRACTIONS = """
NET = "10.84.5"
STORE_IP = "#{NET}.22"
=begin
  c.vm.define "front" do |m|
=end
Vagrant.configure("2") do |c|
  c.vm.define("vm1") { |m|
    m.vm.provision "shell", args: ["store", "10.84.5.22"], inline: <<-SHELL
      if true; then echo it's the end; fi
    SHELL
    m.vm.network :forwarded_port, guest: 80, host: 8080, host_ip: "10.0.2.2" if ENV["A"]
    m.vm.network(:private_network, :ip => '10.84.5.21') # was "10.84.5.99"
    m.vm.hostname = "front"
  }
  c.vm.define :store, primary: true do |m|
    if ENV["BIG"]
      m.vm.provider("virtualbox") { |v| v.memory = 4096 }
    end
    m.vm.network "private_network", ip: STORE_IP
  end
end
"""


def vagrant(text, **texts):
    return {"hosts": HOSTS, "texts": {"Vagrantfile": text, **texts}}


@pytest.mark.parametrize(
    "text",
    [
        'BOXES = [\n{\nip: "10.84.5.21",\nname: "front",\n},\n{\nip: "10.84.5.22",\nname: "store",\n},\n]'
        + LOOP,
        'BOXES = [["10.84.5.21", "front"], ["10.84.5.22", "store"]]' + LOOP,
        'BOXES = {"front" => "10.84.5.21", "store" => "10.84.5.22"}' + LOOP,
        'BOXES = {front: {dns: ["10.7.7.7"], ip: "10.84.5.21"}, "store": {"ip": "10.84.5.22"}}' + LOOP,
        'BOXES = [{name: "front", uses: "store", ip: "10.84.5.21"}, {name: "store", ip: "10.84.5.22"}]'
        + LOOP,
        WITH_DISTRACTIONS,
        WITH_DISTRACTIONS.replace("\n", "\r\n"),
    ],
)
def test_each_host_gets_the_address_of_its_own_machine(text):
    assert interfaces_of(**vagrant(text)) == {
        "front": {"eth0": "10.84.5.21"},
        "store": {"eth0": "10.84.5.22"},
    }
    assert marks_of(**vagrant(text)) == ["", ""] and proposed(**vagrant(text)).warnings == []


@given(
    st.permutations(["front", "store", "unused"]),
    st.permutations(["name", "ip", "memory", "gateway"]),
    st.sampled_from(["{}: '{}'", ':{} => "{}"', '"{}" => "{}"']),
    st.sampled_from([", ", ",\n  ", ", # front's\r\n\t"]),
)
def test_a_table_is_read_in_any_order_and_spelling(names, keys, pair, comma):
    addresses = {"front": "10.84.5.21", "store": "10.84.5.22", "unused": "10.84.5.23"}
    records = []
    for name in names:
        values = {"name": name, "ip": addresses[name], "memory": "512", "gateway": "10.84.5.1"}
        records.append("{" + comma.join(pair.format(key, values[key]) for key in keys) + "}")
    hints = Vagrantfile("Vagrantfile", f"BOXES = [{comma.join(records)}]{LOOP}").hints(HOSTS)
    assert {hint.name: [str(address.ip) for address in hint.addresses] for hint in hints} == {
        name: [addresses[name]] for name in HOSTS
    }


PIECES = [
    "c.vm.define ",
    "m.vm.network ",
    "m.vm.box",
    '"front"',
    '"10.1.0.5"',
    "netmask: ",
    "ip: ",
    "A",
    "99",
]
PIECES += [" do ", " end ", "if ", "<<A", " => ", *"{}[]()'\"#=,|\\\n"]


@given(st.lists(st.sampled_from(PIECES), max_size=40))
def test_no_vagrantfile_raises(pieces):
    vagrantfile = Vagrantfile("Vagrantfile", "".join(pieces))
    assert {hint.name for hint in vagrantfile.hints(HOSTS)} <= {"front"}
    assert all(line >= 1 for line in vagrantfile.boxes().values())


@pytest.mark.parametrize("opening", ["[", "\\'", "<<A\n"])
def test_a_vagrantfile_in_which_nothing_ends_is_read(opening):
    assert Vagrantfile("Vagrantfile", opening * 50_000).hints(HOSTS) == []


@pytest.mark.parametrize(
    ("text", "address"),
    [
        ('NAMES = ["front", "store"]\nIPS = ["10.84.5.21", "10.84.5.22"]', "10.84.5.21 (Vagrantfile:2)"),
        (
            'c.vm.define "front" do |m|\n m.vm.network "private_network", ip: "10.84.5.2#{i}"\nend',
            "10.84.5.2#{i}",
        ),
    ],
)
def test_an_address_whose_machine_is_not_clear_is_named_and_given_to_no_host(text, address):
    assert marks_of(**vagrant(text)) == ["made up: eth0"] * 2
    (warning,) = proposed(**vagrant(text)).warnings
    assert address in warning


def test_each_private_network_becomes_an_interface_with_its_netmask():
    cluster = cluster_of(**vagrant(TWO_NETWORKS))
    assert cluster["twin"]["networks"] == [{"subnet": "10.84.4.0/23"}, {"subnet": "10.84.9.0/24"}]
    assert [node["interfaces"] for node in cluster["nodes"]] == [
        {"eth1": "10.84.5.21", "eth2": "10.84.9.21"},
        {"eth1": "10.84.4.22", "eth2": "10.84.9.22"},
    ]


def test_a_netmask_in_the_loop_counts_for_the_addresses_of_the_table():
    loop = LOOP.replace("b[:ip]", 'b[:ip], netmask: "255.255.254.0"')
    cluster = cluster_of(**vagrant('BOXES = {front: "10.84.5.21", store: "10.84.4.22"}' + loop))
    assert cluster["twin"]["networks"] == [{"subnet": "10.84.4.0/23"}]


def test_a_host_with_one_address_in_the_inventory_gets_the_other_of_its_machine_in_vagrant_s_order():
    texts = {"Vagrantfile": TWO_NETWORKS, **role(template="{{ ansible_eth1 }}")}
    interfaces = interfaces_of({"front": {"ansible_host": "10.84.9.21"}}, texts=texts)
    assert interfaces["front"] == {"eth1": "10.84.5.21", "eth2": "10.84.9.21"}


def test_a_login_that_the_hosts_share_names_none_of_them():
    assert marks_of(**vagrant('ALLOWED = ["127.0.0.1", "10.84.5.99"]')) == ["made up: eth0"] * 2
    hosts = {name: {"ansible_host": "gate.example.com"} for name in "ab"}
    assert marks_of(hosts, texts=role(template="10.1.0.5 gate.example.com")) == ["made up: eth0"] * 2


def test_the_addresses_of_a_host_that_is_left_out_are_not_missed():
    assert proposed(**vagrant(TWO_NETWORKS), per_group=1).warnings == []


def test_a_vagrantfile_for_other_addresses_changes_nothing():
    proposal = proposed({"front": {"ansible_host": "10.1.0.5"}}, texts={"Vagrantfile": TWO_NETWORKS})
    assert list(proposal.layout.interfaces["front"]) == ["eth0"] and proposal.warnings == []


@pytest.mark.parametrize(
    ("name", "image"),
    [
        ("ubuntu/jammy64", "ubuntu:22.04"),
        ("bento/ubuntu-24.04", "ubuntu:24.04"),
        ("generic/ubuntu2204", "ubuntu:22.04"),
        ("geerlingguy/docker-ubuntu2404-ansible:latest", "ubuntu:24.04"),
        ("ubuntu", "ubuntu:latest"),
        ("debian/trixie64", "debian:13"),
        ("bento/debian-12.4", "debian:12"),
        ("python:3.12-bullseye", "debian:11"),
        ("generic/rocky9", "rockylinux:9"),
        ("bento/rockylinux-9.3-arm64", "rockylinux:9"),
        ("rockylinux/rockylinux:10", "rockylinux/rockylinux:10"),
        ("almalinux/9", "almalinux:9"),
        ("centos/stream9", "rockylinux:9"),
        ("centos/7", "centos:7"),
        ("ubi9/ubi-init", "redhat/ubi9"),
        ("fedora/40-cloud-base", "fedora:40"),
        ("acme/base64", None),
        ("almanac/server", None),
    ],
)
def test_the_name_of_a_box_or_an_image_gives_its_distribution(name, image):
    distribution = parse_distribution(name)
    assert (distribution and distribution.image) == image


@given(st.lists(st.sampled_from(["ubuntu", "debian", "rocky", "ubi", "noble", "24", "9", *'.-/:"\n'])))
def test_every_proposed_image_is_a_plain_name(parts):
    distribution = parse_distribution("".join(parts))
    assert distribution is None or not set(distribution.image) & set('"\n ')


PLAYS_ROLE = {"site.yml": "- {hosts: all, roles: [r]}"}


def box(name):
    return f'Vagrant.configure("2") do |c|\n  # c.vm.box = "centos/7"\n  c.vm.box = "{name}"\nend\n'


def molecule(*images):
    platforms = [{"name": f"m{number}", "image": image} for number, image in enumerate(images)]
    return yaml.safe_dump({"platforms": platforms})


@pytest.mark.parametrize(
    ("texts", "place"),
    [
        ({"Vagrantfile": box("bento/ubuntu-24.04")}, "Vagrantfile:3"),
        ({"../Vagrantfile": box("bento/ubuntu-24.04")}, "../Vagrantfile:3"),
        ({"Vagrantfile": 'BOX = ENV["BOX"] || "ubuntu/noble64"\nc.vm.box = BOX'}, "Vagrantfile:1"),
        ({"Vagrantfile": 'BOXES = [{name: "a", box: "ubuntu/noble64"}]' + LOOP}, "Vagrantfile:1"),
        ({"molecule/a/molecule.yml": molecule("a/docker-${OS:-ubuntu2404}")}, "molecule/a/molecule.yml:2"),
        (
            {"roles/r/molecule/a/molecule.yml": molecule("ubuntu:noble"), **PLAYS_ROLE},
            "roles/r/molecule/a/molecule.yml:2",
        ),
        (
            {
                "Vagrantfile": box("ubuntu/noble64"),
                "roles/r/molecule/a/molecule.yml": molecule("rockylinux:9"),
            },
            "Vagrantfile:3",
        ),
    ],
)
def test_another_distribution_is_proposed_in_a_comment_with_one_warning(texts, place):
    proposal = proposed(texts=texts)
    line = f'# image: {{from: "ubuntu:24.04"}} # {place} names this distribution'
    assert line in cluster_text(proposal).splitlines()
    (warning,) = proposal.warnings
    assert "Ubuntu 24.04" in warning and "download" in warning and "systemd" not in warning


@pytest.mark.parametrize(("name", "words"), [("generic/rocky9", "lacks systemd"), ("ubuntu/focal64", "3.9")])
def test_an_image_that_does_not_work_as_it_is_points_to_the_manual(name, words):
    (warning,) = proposed(texts={"Vagrantfile": box(name)}).warnings
    assert words in warning and "host-images.md" in warning


@pytest.mark.parametrize(
    ("name", "release"), [("debian/bookworm64", "bookworm"), ("generic/debian13", "trixie")]
)
def test_a_release_of_debian_is_set_and_decides_which_tasks_run(name, release):
    include = "include_tasks: '{{ ansible_distribution_release }}.yml'"
    tasks = f"[{{yum: {{}}, when: ansible_distribution_release != '{release}'}}, {include}]"
    proposal = proposed(tasks=tasks, texts={"Vagrantfile": box(name), f"{release}.yml": "- ping:"})
    assert yaml.safe_load(cluster_text(proposal))["image"] == {"release": release}
    assert proposal.warnings == [] and proposal.hosts[0].tasks[-1].module == "ping"


def test_debian_13_has_its_own_python():
    options = {"texts": {"Vagrantfile": box("debian/trixie64")}}
    assert not proposed(shared={"ansible_python_interpreter": "/usr/bin/python3.13"}, **options).warnings
    (warning,) = proposed(shared={"ansible_python_interpreter": "/usr/bin/python3.11"}, **options).warnings
    assert "Debian 13 lacks" in warning


@pytest.mark.parametrize(
    ("texts", "words"),
    [
        (
            {"Vagrantfile": box("debian/trixie64") + box("generic/rocky9")},
            "Debian 13 (Vagrantfile:3) and Rocky",
        ),
        ({"Vagrantfile": box("debian/trixie64") + box("acme/base")}, "and acme/base (Vagrantfile:7)"),
        ({"molecule/a/molecule.yml": molecule("ubuntu:22.04", "ubuntu:24.04")}, "group_image"),
        ({"Vagrantfile": box("acme/base")}, "acme/base (Vagrantfile:3)"),
    ],
)
def test_no_image_is_chosen_among_several_or_for_an_unknown_one(texts, words):
    proposal = proposed(texts=texts)
    (warning,) = proposal.warnings
    assert words in warning and "image:" not in cluster_text(proposal)


def test_the_platforms_of_a_role_from_galaxy_say_nothing_about_the_site():
    texts = {
        "roles/r/molecule/a/molecule.yml": molecule("rockylinux:9"),
        "roles/r/meta/.galaxy_install_info": "",
        **PLAYS_ROLE,
    }
    assert proposed(texts=texts).warnings == []
