# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On a real host, a load reaches what the variables in its URL name, and no record has a vault's value."""

from __future__ import annotations

import gzip
import json
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1500)]
ADDRESS = "10.105.47.11"
VAULT = {"vault_user": "zq-user", "vault_password": "zq-p@ss/w0rd?", "vault_path": "zq-path"}
VARIABLES = {
    "address": ADDRESS,
    "cache_user": "{{ vault_user }}",
    "cache_password": "{{ vault_password }}",
    "cache_port": "{{ 6000 + 379 }}",
    "shop_url": "http://{{ address }}/{{ vault_path }}",
}
LOADS = {
    "cache": "redis://{{ cache_user }}:{{ cache_password }}@{{ groups['one'][0] }}:{{ cache_port }}/1",
    "page": {"url": "{{ shop_url }}/", "rate": 10, "contains": "Welcome"},
}
PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - apt: {name: [nginx, redis-server], update_cache: true, install_recommends: false}
    - shell: |
        set -e
        mkdir /var/www/html/{{ vault_path }}
        echo Welcome > /var/www/html/{{ vault_path }}/index.html
        printf '%s\\n' 'bind 0.0.0.0' 'protected-mode no' 'user default off' \\
          'user {{ cache_user }} on >{{ cache_password }} ~* +@all' >> /etc/redis/redis.conf
        systemctl restart nginx redis-server
      args: {creates: "/var/www/html/{{ vault_path }}"}
"""
PAUSE = {"type": "process", "action": "pause", "unit": "nginx", "nodes": ["one-1"], "at": "2s", "for": "1s"}


def write_loads(folder: Path, loads: dict[str, object]) -> None:
    system = {"title": "site", "units": {"one": ["nginx", "redis-server"]}, "loads": loads}
    (folder / "roles/site/system.yml").write_text(yaml.safe_dump(system))


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("site")
    (folder / "group_vars/all").mkdir(parents=True)
    files = {
        "hosts": f"[one]\none-1 ansible_host={ADDRESS}\n",
        "ansible.cfg": "[defaults]\nvault_password_file = vault.txt\n",
        "vault.txt": "only for this test\n",
        "group_vars/all/main.yml": yaml.safe_dump(VARIABLES),
        "group_vars/all/vault.yml": yaml.safe_dump(VAULT),
        "site.yml": PLAYBOOK,
    }
    for name, text in files.items():
        (folder / name).write_text(text)
    encrypt = ["ansible-vault", "encrypt", "group_vars/all/vault.yml"]
    subprocess.run(encrypt, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    call(folder, "new", "site", "--inventory", "hosts", "--playbook", "site.yml")
    write_loads(folder, LOADS)
    scenario = {"name": "own", "system": "site", "duration": "8s", "conditions": [PAUSE]}
    (folder / "scenarios/own.yml").write_text(json.dumps(scenario))
    assert "run `testbed up` first" in call(folder, "run", "own", "--check", status=12)
    with cluster(folder, "site"):
        yield folder


def assert_no_secret(output: str, run: Path) -> None:
    assert "zq-" not in output
    for path in filter(Path.is_file, run.rglob("*")):
        content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
        assert b"zq-" not in content, path


def test_a_store_and_a_page_are_reached_through_variables_and_no_record_has_a_value_of_the_vault(site):
    write_loads(site, LOADS)
    output = call(site, "run", "own")
    assert "writes to redis://one-1:6379/1" in output and f"GET http://{ADDRESS}(hidden)" in output
    results = Results.read(site / "runs/latest")
    assert results.load.ok > 140 and results.losses == []
    (read,) = json.loads((site / "runs/latest/read_back.json").read_text())
    assert len(read["found"]) == 2
    assert_no_secret(output, site / "runs/latest")


def test_a_redirect_that_repeats_the_path_is_shown_without_the_value_of_the_vault(site):
    write_loads(site, {"page": "{{ shop_url }}"})
    output = call(site, "run", "own", status=(10, 11, 13))
    assert "a redirect to" in output
    assert_no_secret(output, site / "runs/latest")
