# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `testbed new` concludes about a site's distribution and its roles, and the advice that follows."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.obstacles import Installation
from ansible_collections.foundation.testbed.tests.support.surveys import cluster_text, proposed, role

NOBLE = {"Vagrantfile": 'c.vm.box = "bento/ubuntu-24.04"'}
JAMMY = {"Vagrantfile": 'c.vm.box = "ubuntu/jammy64"'}
ON_ROCKY = "platforms: [{name: a, image: 'rockylinux:9'}]"


def said(**options):
    return "\n".join(proposed(**options).warnings)


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"tasks": "[apt: {name: nginx}]"},
        {"texts": {"Vagrantfile": 'c.vm.box = "debian/testing64"'}},
        {"hosts": {"oracle1": {}, "rocky2": {}}},
        {"shared": {"os": "ubuntu-22.04"}, "secrets": ["os"]},
        {"tasks": "[{dnf: {}, when: os is match('rhel')}, {homebrew: {}, when: is_mac, delegate_to: a}]"},
        {"tasks": "[{dnf: {}, ignore_errors: true}, {dnf: {}, delegate_to: localhost}]"},
        {"texts": {"site.yml": "- {hosts: all, handlers: [dnf: {}]}"}},
        {"texts": {"roles/unused/molecule/a/molecule.yml": ON_ROCKY}},
        {"texts": role(tasks="[]") | {"roles/r/tests/Vagrantfile": NOBLE["Vagrantfile"]}},
        {"tasks": "[{ping: {}, when: \"ansible_distribution in ['Debian', 'Ubuntu']\"}]"},
    ],
)
def test_debian_is_called_assumed_if_nothing_settles_the_distribution(options):
    proposal = proposed(**options)
    assert "# Debian 12 is assumed" in cluster_text(proposal)
    assert [warning for warning in proposal.warnings if "image" in warning] == []


@pytest.mark.parametrize(
    ("options", "image"),
    [
        ({"hosts": {"web-ubuntu2204-1": {}}}, "ubuntu:22.04"),
        ({"shared": {"os": "jammy"}, "texts": NOBLE}, "ubuntu:22.04"),
        ({"shared": {"ansible_user": "ubuntu"}, "texts": NOBLE}, "ubuntu:24.04"),
        (
            {"shared": {"ansible_user": "centos"}, "texts": {"molecule/a/molecule.yml": ON_ROCKY}},
            "rockylinux:9",
        ),
        ({"tasks": "[dnf: {}]", "texts": NOBLE | {"molecule/a/molecule.yml": ON_ROCKY}}, "rockylinux:9"),
        ({"tasks": "[apt: {}]", "texts": NOBLE | {"molecule/a/molecule.yml": ON_ROCKY}}, "ubuntu:24.04"),
        ({"texts": {"../../.git/HEAD": "", "../../Vagrantfile": NOBLE["Vagrantfile"]}}, "ubuntu:24.04"),
    ],
)
def test_the_inventory_and_the_tasks_choose_among_the_systems(options, image):
    proposal = proposed(**options)
    assert f'# image: {{from: "{image}"}}' in cluster_text(proposal)
    assert len(proposal.warnings) == 1


def test_a_vagrantfile_above_the_repository_is_not_the_sites():
    assert said(texts={".git/HEAD": "", "../../Vagrantfile": NOBLE["Vagrantfile"]}) == ""


def test_hosts_with_different_package_managers_get_no_common_image():
    site = {"site.yml": "- {hosts: a, tasks: [apt: {}]}\n- {hosts: b, tasks: [dnf: {}]}"}
    (warning,) = proposed(texts=site).warnings
    assert "(apt in site.yml:1)" in warning and "(dnf in site.yml:2)" in warning and "group_image" in warning


def test_a_file_that_the_facts_choose_is_no_sign_of_a_distribution():
    tasks = "[include_tasks: '{{ ansible_os_family }}.yml', dnf: {}]"
    proposal = proposed(tasks=tasks, texts={"Debian.yml": "- apt: {}", "RedHat.yml": "- ping: {}"})
    assert [task.module for task in proposal.hosts[0].tasks] == ["include_tasks", "ping", "dnf"]
    assert "Debian or Ubuntu" not in proposal.warnings[0]


@pytest.mark.parametrize(
    "task",
    [
        "{ping: {}, when: ansible_distribution == 'Ubuntu' and ansible_os_family == 'Debian'}",
        "{apt_repository: {repo: 'deb https://example.com/ubuntu stable main'}}",
    ],
)
def test_tasks_that_mention_only_ubuntu_get_a_warning_and_no_image(task):
    proposal = proposed(tasks=f"[{task}]")
    assert "tasks mention Ubuntu (site.yml:2)" in proposal.warnings[0]
    assert "# Debian 12 is assumed" in cluster_text(proposal)


def test_an_ubuntu_site_is_read_as_ubuntu_and_gets_no_advice_for_debian():
    on_ubuntu = "{get_url: {url: 'https://a.example.com/'}, when: ansible_distribution_release == 'noble'}"
    options = {"texts": NOBLE, "shared": {"ansible_python_interpreter": "/usr/bin/python3.12"}}
    proposal = proposed(tasks=f"[{on_ubuntu}, apt_repository: {{repo: 'ppa:a/b'}}]", **options)
    assert "a.example.com" in proposal.downloads
    assert "Debian" not in "".join(proposal.warnings[1:])


@pytest.mark.parametrize(
    ("task", "package"),
    [
        ("command: /usr/sbin/netplan apply", "netplan.io"),
        ("copy: {dest: /etc/netplan/60-vip.yaml}", "netplan.io"),
        ("shell: add-apt-repository universe", "software-properties-common"),
        ("service: {name: systemd-timesyncd}", "systemd-timesyncd"),
        ("service: {name: systemd-resolved}", "systemd-resolved"),
    ],
)
def test_what_an_ubuntu_server_comes_with_is_asked_for_unless_a_task_installs_it(task, package):
    assert f"`packages: [{package}]`" in said(tasks=f"[{task}]", texts=NOBLE)
    assert "packages" not in said(tasks=f"[apt: {{name: {package}}}, {task}]", texts=NOBLE)


def test_no_package_is_advised_that_the_image_cannot_get():
    assert "packages" not in said(tasks="[service: {name: systemd-resolved}]", texts=JAMMY)
    assert "packages" not in said(tasks="[dnf: {}, git: {}]")


@pytest.mark.parametrize("task", ["community.general.snap: {name: lxd}", "command: snap install lxd"])
def test_snaps_need_a_virtual_machine(task):
    assert "snaps (site.yml:2)" in said(tasks=f"[{task}]")


def test_the_addresses_in_a_roles_vagrantfile_are_not_the_sites():
    vagrantfile = 'c.vm.define "x" do |x|\n x.vm.network "private_network", ip: "10.9.9.9"\nend'
    assert "10.9.9.9" in said(hosts={"a": {}}, texts={"Vagrantfile": vagrantfile})
    texts = {"vendor/nginx/Vagrantfile": vagrantfile, "vendor/nginx/tasks/main.yml": "[]"}
    assert said(hosts={"a": {}}, texts=texts) == ""


def test_a_host_of_vagrant_that_no_play_reaches_brings_no_warning():
    vagrantfile = 'c.vm.define "x" do |x|\n x.vm.network "private_network", ip: "10.9.9.9"\nend'
    texts = {"Vagrantfile": vagrantfile, "site.yml": "- {hosts: a.example.com}"}
    assert said(hosts={"a.example.com": {}, "local": {"ansible_host": "127.0.0.1"}}, texts=texts) == ""


def test_a_role_for_docker_that_is_not_installed_shows_that_the_site_runs_containers():
    assert proposed(tasks="[include_role: {name: a.docker}]").container_places == ["role a.docker"]


@pytest.mark.parametrize(
    ("handler", "runs_containers"),
    [("service: {name: docker, state: restarted}", False), ("command: docker compose up -d", True)],
)
def test_a_handler_that_only_restarts_docker_does_not_show_that_the_site_has_it(handler, runs_containers):
    texts = {"roles/shared/handlers/main.yml": f"- {handler}"}
    proposal = proposed(tasks="[include_role: {name: shared}]", texts=texts)
    assert bool(proposal.container_places) == runs_containers


def test_an_own_role_off_ansibles_path_is_read_and_not_sent_to_galaxy():
    texts = {"playbooks/a.yml": "- {hosts: all, roles: [r]}", "roles/r/tasks/main.yml": "- ping: {}"}
    proposal = proposed(texts=texts, playbook="playbooks/a.yml")
    (warning,) = proposal.warnings
    assert "roles_path" in warning and "galaxy" not in warning.lower()
    assert [(task.module, task.role) for task in proposal.hosts[0].tasks] == [("ping", "r")]


def test_a_role_may_be_named_by_a_mapping():
    texts = {"roles/r/tasks/main.yml": "- ping: {}"}
    proposal = proposed(tasks="[include_role: {name: {name: r, tags: web}}]", texts=texts)
    assert proposal.warnings == [] and proposal.hosts[0].tasks[-1].module == "ping"


def test_a_file_of_requirements_installs_the_roles_that_it_lists_and_no_others():
    requirements = {"roles/r/meta/requirements.yml": "- src: a.ngin", "requirements.yml": "- src: a.nginx"}
    installation = Installation("2.19.1", (), {}, requirements=requirements)
    assert installation.install_command("role", ["a.nginx", "a.ngin"]) == (
        "ansible-galaxy role install -r requirements.yml; ansible-galaxy role install a.ngin"
    )


@pytest.mark.parametrize(("shared", "runs_containers"), [({}, False), ({"mode": "swarm"}, True)])
def test_a_default_from_set_fact_decides_a_condition_unless_the_inventory_does(shared, runs_containers):
    tasks = "[set_fact: {mode: \"{{ mode | default('vm') }}\"}, {command: docker run a, when: mode != 'vm'}]"
    assert bool(proposed(tasks=tasks, shared=shared).container_places) == runs_containers
