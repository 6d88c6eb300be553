# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ready-made clients reach real servers that require TLS or a login, with secrets from a vault."""

from __future__ import annotations

import gzip
import shutil
import subprocess

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.certificates import NAME, write_certificates
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]

LAB, PASSWORD = "iaccess", "correct-horse"
SYSTEMS = ("postgres", "mariadb", "redis", "rabbitmq", "ids", "kv")
TLS = {"ca": "ca.pem", "certificate": "client.pem", "key": {"variable": "client_key"}, "server_name": NAME}
CA, CERTIFICATE, KEY = "/etc/tls/ca.pem", "/etc/tls/server.pem", "/etc/tls/server.key"
# For each example: its server's user, and the lines of its configuration that are replaced.
SECURED = {
    "postgres": ("postgres", {
        "ssl = off": [
            "ssl = on", f"ssl_ca_file = '{CA}'", f"ssl_cert_file = '{CERTIFICATE}'",
            f"ssl_key_file = '{KEY}'",
        ],
        "host all,replication all samenet trust": ["hostssl all all samenet trust clientcert=verify-ca"],
    }),
    "mariadb": ("mysql", {
        "[mysqld]": ["[mysqld]", f"ssl_ca = {CA}", f"ssl_cert = {CERTIFICATE}", f"ssl_key = {KEY}"],
        "TO testbed;": ["TO testbed REQUIRE X509;"],
    }),
    "redis": ("redis", {
        "appendonly yes": [
            "port 0", "tls-port 6379", f"tls-ca-cert-file {CA}", f"tls-cert-file {CERTIFICATE}",
            f"tls-key-file {KEY}",
        ],
    }),
    "rabbitmq": ("rabbitmq", {
        "loopback_users = none": [
            "loopback_users = none", "listeners.tcp = none", "listeners.ssl.default = 5672",
            f"ssl_options.cacertfile = {CA}", f"ssl_options.certfile = {CERTIFICATE}",
            f"ssl_options.keyfile = {KEY}", "ssl_options.verify = verify_peer",
            "ssl_options.fail_if_no_peer_cert = true",
        ],
    }),
    "ids": ("etcd", {}),
}  # fmt: skip


def change_system(role, change):
    system = yaml.safe_load((role / "system.yml").read_text())
    (role / "system.yml").write_text(yaml.safe_dump(system | change(system)))


def secure(role, certificates, user, lines):
    (role / "files").mkdir()
    for name in ("ca.pem", "client.pem"):
        shutil.copy(certificates / name, role / "files")
    text = (role / "tasks/main.yml").read_text()
    for old, new in lines.items():
        assert old in text
        text = text.replace(old, "\n      ".join(new))
    copy = {"src": f"{certificates}/", "dest": "/etc/tls/", "owner": user, "mode": "0600"}
    (role / "tasks/main.yml").write_text(
        yaml.safe_dump([{"ansible.builtin.copy": copy}, *yaml.safe_load(text)])
    )
    change_system(role, lambda system: {"client": system["client"] | {"tls": TLS}})


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = shutil.copytree(ROOT / "examples", tmp_path_factory.mktemp("project") / "examples")
    shutil.copytree(ROOT / "tests/support/ids", folder / "roles/ids")
    write_certificates(folder / "tls")
    for name, changes in SECURED.items():
        secure(folder / "roles" / name, folder / "tls", *changes)
    shutil.copy(folder / "clients/kv.js", folder / "roles/kv/files")
    program = {"client": {"type": "program", "command": ["node", "kv.js"]}, "client_packages": ["nodejs"]}
    change_system(folder / "roles/kv", lambda _system: program)
    nodes = [{"name": f"n{place}", "applications": [name]} for place, name in enumerate(SYSTEMS, 1)]
    lab = {"plugin": "foundation.testbed.cluster", "testbed_id": LAB, "subnet": "10.82.42.0/24"}
    vault = folder / "inventories" / LAB / "group_vars/all.yml"
    vault.parent.mkdir(parents=True)
    (vault.parents[1] / "cluster.yml").write_text(
        yaml.safe_dump(lab | {"node_count": len(nodes), "nodes": nodes})
    )
    vault.write_text(
        yaml.safe_dump({"client_key": (folder / "tls/client.key").read_text(), "ids_password": PASSWORD})
    )
    (folder / "vault").write_text("vault")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(folder / "vault"))
        subprocess.run(["ansible-vault", "encrypt", vault], input=b"", capture_output=True, check=True)
        with cluster(folder, LAB):
            yield folder


def run(project, system, *arguments, status=0, **options):
    workload = yaml.safe_load((project / "roles" / system / "system.yml").read_text())["workloads"][0]
    load = {"type": workload, "rate": 20, "operation_timeout": "5s", "final_read_timeout": "5s"}
    load |= {"minimum_rate_share": 0.5, "clients": [{"to": "any", "options": options}]}
    criteria = {"data_consistency": 1} | ({} if status else {"system_availability": 0.95})
    scenario = {"name": system, "system": system, "duration": "8s", "success_criteria": criteria}
    (project / "s.yml").write_text(yaml.safe_dump(scenario | {"workload": load}))
    return call(project, "run", "-i", LAB, "s.yml", *arguments, status=status)


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_run_passes_and_no_record_has_a_secret(project, system):
    output = run(project, system, "-vvvv").encode()
    files = [path for path in (project / "runs").rglob("*") if path.is_file()]
    texts = [
        gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes() for path in files
    ]
    secrets = PASSWORD.encode(), (project / "tls/client.key").read_bytes().splitlines()[1]
    assert not any(secret in text for secret in secrets for text in (output, *texts))


@pytest.mark.parametrize("system", SECURED)
def test_a_server_with_another_name_gets_no_operation(project, system):
    output = run(project, system, status=11, tls=TLS | {"server_name": "other.test"})
    assert "certificate" in output.split("errors")[-1].lower()


def test_a_scenario_logs_in_with_a_variable_that_system_yml_does_not_name(project):
    login = yaml.safe_load((project / "roles/ids/system.yml").read_text())["client"]["login"]
    login["body"]["password"] = {"variable": "testbed_secret_own"}
    assert "testbed_secret_own, which is not set" in run(project, "ids", status=12, login=login)
    run(project, "ids", "-e", "testbed_secret_own=wrong", status=11, login=login)
    run(project, "ids", "-e", f"testbed_secret_own={PASSWORD}", login=login)


def test_the_trial_takes_a_url_and_the_vault(project):
    vault = f"@inventories/{LAB}/group_vars/all.yml"
    assert "variable client_key: given none" in call(project, "try", "ids", "10.82.42.15", status=12)
    call(project, "try", "ids", "https://10.82.42.15:2379", "-e", vault, "-e", "timeout_s=3")
