# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A site whose secrets come from a store deploys on a real host, and keeps the same made-up values."""

from __future__ import annotations

import gzip
import json

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from own_project import call

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1500)]
STORE = """
from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase

class LookupModule(LookupBase):
    def run(self, terms, variables=None, **options):
        raise AnsibleError("not signed in")
"""
SITE = """
- hosts: all
  gather_facts: false
  tasks:
    - copy: {dest: /etc/shop.conf, content: "{{ cache_password }} {{ lookup('onepassword', 'Licence') }}"}
      no_log: true
    - apt: {name: redis-server, install_recommends: false}
    - shell: |
        printf '%s\\n' 'bind 0.0.0.0' 'requirepass {{ cache_password }}' >> /etc/redis/redis.conf
        systemctl restart redis-server
"""
UPGRADE = """
- hosts: all
  gather_facts: false
  tasks:
    - command: grep -qx '{{ cache_password }} zq-licence' /etc/shop.conf
    - copy: {dest: /etc/shop.key, content: "{{ lookup('onepassword', 'Upgrade') }}"}
"""
SYSTEM = {
    "title": "site",
    "units": ["redis-server"],
    "loads": {"cache": "redis://default:{{ cache_password }}@one-1:6379/1"},
}
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "lookups",
    "subnet": "10.114.51.0/24",
    "applications": ["site"],
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.114.50.0/24"}]},
    "nodes": [{"name": "one-1", "groups": ["one"], "interfaces": {"eth0": "10.114.50.11"}}],
}
LOOKUPS = "collections/ansible_collections/community"
PASSWORD = "{{ lookup('community.hashi_vault.vault_kv2_get', 'cache').secret.word }}"
FILES = {
    "hosts": "[one]\none-1 ansible_host=10.114.50.11\n",
    "group_vars/all.yml": yaml.safe_dump({"cache_password": PASSWORD}),
    f"{LOOKUPS}/general/plugins/lookup/onepassword.py": STORE,
    f"{LOOKUPS}/hashi_vault/plugins/lookup/vault_kv2_get.py": STORE,
    "site.yml": SITE,
    "upgrade.yml": UPGRADE,
    "roles/site/system.yml": yaml.safe_dump(SYSTEM),
    "inventories/site/cluster.yml": yaml.safe_dump(CLUSTER),
}


def test_the_stand_in_answers_in_up_in_a_load_and_in_the_playbook_of_a_run(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    stand_ins = {"secrets": {"Licence": "zq-licence", "Misspelt": "zq-unused"}}
    with_stand_in = CLUSTER | {"twin": CLUSTER["twin"] | {"stand_ins": stand_ins}}
    try:
        assert "twin.stand_ins.secrets" in call(tmp_path, "up", status=(2, 12))
        (tmp_path / "inventories/site/cluster.yml").write_text(yaml.safe_dump(with_stand_in))
        deployed = call(tmp_path, "up")
        call(tmp_path, "down", "--keep")
        kept = call(tmp_path, "up", "--kept")
        upgraded = call(tmp_path, "run", "upgrade.yml")
    finally:
        call(tmp_path, "down")

    assert "secret/data/cache:word" in deployed and "Misspelt" in deployed
    assert "secret/data/cache:word" in kept
    run = tmp_path / "runs/latest"
    assert Results.read(run).load.ok > 0
    stood_in = json.loads((run / "run.json").read_text())["stood_in"]
    assert {entry["name"] for entry in stood_in} == {"", "Licence", "Upgrade", "secret/data/cache:word"}
    texts = {"output": (deployed + kept + upgraded).encode()}
    for path in filter(lambda path: path.is_file(), run.rglob("*")):
        texts[str(path)] = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
    assert [name for name, text in texts.items() if b"zq-" in text or b"Twin0" in text] == []
