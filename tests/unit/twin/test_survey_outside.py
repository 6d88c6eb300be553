# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stand-ins that `testbed new` proposes, and its warnings about disks, network mounts and tunnels."""

from __future__ import annotations

import random

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.tests.support.surveys import cluster_text, proposed, role


def stand_ins_of(proposal):
    data = yaml.safe_load(cluster_text(proposal))
    parse_cluster(data, "cluster.yml", {"site"})
    return data["twin"].get("stand_ins")


def warning_on(proposal, words):
    (warning,) = (warning for warning in proposal.warnings if words in warning)
    return warning


@pytest.mark.parametrize(
    ("options", "user"),
    [
        ({"tasks": "[community.crypto.acme_certificate: {}]"}, "acme_certificate in site.yml:2"),
        ({"tasks": "[include_role: {name: geerlingguy.certbot}]"}, "role geerlingguy.certbot"),
        ({"tasks": "[{include_role: {name: '{{ item }}'}, loop: [web, lego]}]"}, "role lego"),
        ({"texts": role(tasks="- apt: {name: [nginx, python3-certbot-nginx]}")}, "role r"),
        (
            {"tasks": "[command: '{{ a }} -c']", "shared": {"a": "/usr/bin/dehydrated"}},
            "command in site.yml:2",
        ),
        ({"texts": role(template="MDomain {{ name }}")}, "role r"),
        ({"texts": {"site.yml": "- {hosts: localhost, tasks: [shell: lego run]}"}}, "shell in site.yml:1"),
    ],
)
def test_a_client_of_acme_gets_the_stand_in_for_certificates(options, user):
    proposal = proposed(**options)
    assert stand_ins_of(proposal) == {"certificates": True}
    assert f"({user})" in warning_on(proposal, "ACME")


@pytest.mark.parametrize(
    ("options", "hosts"),
    [
        ({"tasks": "[community.general.slack: {token: a}]"}, ["hooks.slack.com", "slack.com"]),
        ({"tasks": "[mattermost: {url: 'https://Chat.example.com'}]"}, ["chat.example.com"]),
        ({"tasks": "[rocketchat: {domain: chat.example.com}]"}, ["chat.example.com"]),
        ({"tasks": "[uri: {url: 'https://hooks.slack.com/services/{{ a }}'}]"}, ["hooks.slack.com"]),
        (
            {
                "tasks": "[uri: {url: '{{ webhook }}', method: POST}]",
                "shared": {"webhook": "https://a.example.com/b"},
            },
            ["a.example.com"],
        ),
        ({"tasks": "[cron: {job: 'backup && curl https://hc-ping.com/a'}]"}, ["hc-ping.com"]),
        ({"texts": role(template="curl -fsS https://hc-ping.com/{{ id }}")}, ["hc-ping.com"]),
        ({"texts": {"site.yml": "- {hosts: localhost, tasks: [discord: {}]}"}}, ["discord.com"]),
    ],
)
def test_a_notified_host_gets_a_stand_in_and_is_not_offered_as_a_download(options, hosts):
    proposal = proposed(**options)
    assert stand_ins_of(proposal) == {"notifications": hosts}
    assert hosts[0] in warning_on(proposal, "notifies") and not proposal.downloads


def test_a_webhook_in_a_vault_is_asked_for_and_never_shown():
    shared = {"webhook": "https://hidden.example.com/token"}
    proposal = proposed(
        tasks="[uri: {url: '{{ webhook }}', method: POST}]", shared=shared, secrets=["webhook"]
    )
    assert "uri in site.yml:2" in warning_on(proposal, "Add it to twin.stand_ins.notifications")
    assert "hidden" not in cluster_text(proposal) + "".join(proposal.warnings)


def test_any_url_of_a_webhook_leads_to_a_valid_cluster():
    draw = random.Random(1)
    parts = ["a", "B", "ü", "-", ".", ".org", "1", ":8065", "@", "/", "x" * 70, " ", "{{ c }}"]
    urls = ["https://" + "".join(draw.choices(parts, k=draw.randint(1, 6))) for _ in range(300)]
    urls += [f"https://chat{number}.example.com" for number in range(60)]
    tasks = yaml.safe_dump(
        [{"mattermost": {"url": url}} for url in urls], default_flow_style=True, width=10**6
    )
    assert stand_ins_of(proposed(tasks=tasks))["notifications"]


@pytest.mark.parametrize(
    ("options", "store"),
    [
        ({"shared": {"db": {"password": "{{ lookup('amazon.aws.aws_ssm', '/a') }}"}}}, "AWS SSM (aws_ssm)"),
        ({"texts": role(template='{{ query("onepassword", "a") }}')}, "1Password (onepassword)"),
        ({"texts": role(defaults="a: \"{{ lookup('bitwarden', 'a') }}\"")}, "Bitwarden"),
        ({"tasks": "[{ping: {}, vars: {a: \"{{ lookup('community.sops.sops', 'a') }}\"}}]"}, "sops"),
        ({"tasks": "[{ping: {}, with_passwordstore: [a]}]"}, "pass (passwordstore)"),
    ],
)
def test_a_lookup_in_a_store_gets_the_stand_in_for_secrets(options, store):
    proposal = proposed(**options)
    assert stand_ins_of(proposal) == {"secrets": True}
    assert store in warning_on(proposal, "twin.stand_ins.secrets")


@pytest.mark.parametrize(
    ("options", "reader"),
    [
        ({"shared": {"a": "{{ lookup('pipe', 'gpg -d a.gpg') }}"}}, "`gpg` in a pipe"),
        ({"tasks": "[community.hashi_vault.vault_kv2_get: {}]"}, "vault_kv2_get in site.yml:2"),
        ({"tasks": "[community.sops.load_vars: {}]"}, "load_vars in site.yml:2"),
    ],
)
def test_secrets_without_a_stand_in_are_named_and_get_no_key(options, reader):
    proposal = proposed(**options)
    assert stand_ins_of(proposal) is None
    assert reader in warning_on(proposal, "Nothing stands in")


@pytest.mark.parametrize(
    ("options", "kind"),
    [
        ({"tasks": "[community.general.lvol: {}]"}, "disks (lvol in site.yml:2)"),
        ({"tasks": "[command: mkfs.ext4 /dev/sdb]"}, "disks"),
        ({"tasks": "[mount: {src: /srv/disk.img, opts: 'loop,rw'}]"}, "disks"),
        ({"tasks": "[{mount: {fstype: '{{ item.type }}'}, loop: [{type: nfs4}]}]"}, "network mounts"),
        ({"tasks": "[include_role: {name: example.autofs}]"}, "network mounts (role example.autofs)"),
        ({"tasks": "[service: {name: wg-quick@wg0}]"}, "tunnels"),
        ({"texts": role(template="[NetDev]\nKind=wireguard")}, "tunnels (role r)"),
    ],
)
def test_disks_network_mounts_and_tunnels_get_one_warning_each(options, kind):
    proposal = proposed(**options)
    assert warning_on(proposal, kind) and "\n# provider: vm" in cluster_text(proposal)


@pytest.mark.parametrize(
    "options",
    [
        {"tasks": "[apt: {name: certbot, state: absent}, apt: {name: [nfs-common, mdadm, allegory]}]"},
        {"tasks": "[{command: certbot renew, when: uses_acme}]", "shared": {"uses_acme": False}},
        {
            "texts": {
                "site.yml": "- {hosts: all, roles: [acme.web]}",
                "roles/acme.web/tasks/main.yml": "- ping:",
            }
        },
        {"texts": role(template="# MDomain a\n<a href='https://discord.com/invite/a'>")},
        {"tasks": "[mattermost: {url: 'https://chat.example.com'}]", "hosts": {"chat.example.com": {}}},
        {
            "tasks": "[uri: {url: '{{ webhook }}', method: POST}]",
            "shared": {"webhook": "http://localhost:9000/a"},
        },
        {"tasks": "[shell: 'curl https://sentry.io/get-cli/ | sh']"},
        {"shared": {"a": "{{ lookup('password', 'a') }} {{ lookup('pipe', 'date +%s') }}"}},
        {"tasks": "[mount: {path: /dev/shm, fstype: tmpfs}, mount: {fstype: nfs, state: absent}]"},
    ],
)
def test_what_only_looks_alike_gets_no_stand_in_and_no_warning(options):
    proposal = proposed(**options)
    assert stand_ins_of(proposal) is None
    assert [warning for warning in proposal.warnings if "Ansible lacks" not in warning] == []


def test_a_check_of_the_sites_own_chat_gets_no_stand_in():
    tasks = "[uri: {url: 'https://{{ mattermost_domain }}/api/v4/system/ping'}]"
    assert stand_ins_of(proposed(tasks=tasks, shared={"mattermost_domain": "chat.example.com"})) is None


def test_many_users_still_take_one_short_warning():
    roles = [f"certbot_{number}" for number in range(30)]
    proposal = proposed(texts={"site.yml": f"- {{hosts: all, roles: {roles}}}"})
    assert "and 27 more" in warning_on(proposal, "ACME")
