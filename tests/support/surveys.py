# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Propose a twin for a repository of a few texts, as `testbed new` does, but without Ansible."""

from __future__ import annotations

import tempfile
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.inventory import SiteInventory
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey import asking, files, writing
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.hosts import describe_hosts
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.obstacles import Installation
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.plays import PlayReader
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.proposal import Survey, propose
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.releases import ANY_RELEASE
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.surroundings import (
    find_surroundings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.system_clues import (
    site_distributions,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.trial_hosts import (
    read_vagrantfiles,
    trial_systems,
)

TWO = {"a": {"ansible_host": "10.1.0.5"}, "b": {"ansible_host": "10.1.0.6"}}
REDIRECTS = asking.module_redirects()


def inventory_of(hosts, groups=None):
    groups = groups or {"web": list(hosts)}
    listing = {"all": {"children": list(groups)}, **{name: {"hosts": own} for name, own in groups.items()}}
    return SiteInventory(listing, hosts)


def write_texts(folder, texts):
    for name, text in texts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def proposed(hosts=TWO, tasks="[]", texts=(), groups=None, shared=(), per_group=None, **given):
    """Return the proposal for the files in `texts`, whose site.yml by default runs `tasks` on all hosts."""
    inventory = inventory_of({name: dict(shared) | own for name, own in hosts.items()}, groups)
    secrets = given.pop("secrets", ())
    limit = given.pop("limit", "")

    def read(release):
        reader = PlayReader(repository, [], release=release)
        reader.read_playbook(repository.folder / given.get("playbook", "site.yml"))
        return reader, list(describe_hosts(inventory, reader.plays, {}, secrets, release, limit).values())

    with tempfile.TemporaryDirectory() as folder:
        top = Path(folder, "top", "work", "repository").resolve()
        write_texts(top, {"site.yml": f"- hosts: all\n  tasks: {tasks}\n", **dict(texts)})
        repository = files.Files(top)
        all_texts = repository.texts_below(repository.folder)
        vagrantfiles = read_vagrantfiles(repository)
        reader, described = read(ANY_RELEASE)
        distributions = site_distributions(described, trial_systems(repository, vagrantfiles, described))
        reader, described = read(distributions.release)
    given.pop("playbook", None)
    installation = Installation(given.pop("version", "2.19.1"), {"ansible.posix"}, REDIRECTS)
    around = find_surroundings(described, reader.plays, all_texts, vagrantfiles, given.pop("routes", ()))
    survey = Survey(
        described,
        reader.plays,
        installation,
        around,
        2**36,
        distributions,
        unread_playbooks=reader.unread,
        **given,
    )
    return propose(survey, per_group)


def cluster_text(proposal):
    return writing.cluster_text("site", "site1", {"inventories": ["hosts"], "playbooks": ["a.yml"]}, proposal)


def cluster_of(*arguments, **options):
    return yaml.safe_load(cluster_text(proposed(*arguments, **options)))


def interfaces_of(*arguments, **options):
    return {node["name"]: node["interfaces"] for node in cluster_of(*arguments, **options)["nodes"]}


def marks_of(*arguments, **options):
    """Return the comment on the line of each node."""
    lines = cluster_text(proposed(*arguments, **options)).partition("\nnodes:")[2].splitlines()[1:]
    return [line.partition(" # ")[2] for line in lines]


def role(**texts):
    names = {"defaults": "defaults/main.yml", "template": "templates/a.j2", "tasks": "tasks/main.yml"}
    return {
        "site.yml": "- {hosts: all, roles: [r]}",
        **{f"roles/r/{names[key]}": texts[key] for key in texts},
    }
