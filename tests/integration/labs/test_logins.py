# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The inventory alone decides how a run reaches each host."""

from __future__ import annotations

import pytest
import yaml
from support import HERE, Lab, deployed, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster", "testbed_id": "ilogin", "node_count": 5,
    "subnet": "10.77.82.0/24", "applications": ["etcd"], "image": {"packages": ["sudo"]},
}  # fmt: skip
USER = "useradd -m ada && cp -r /root/.ssh /home/ada && chown -R ada /home/ada && echo ada:secret | chpasswd"
SUDO = USER + " && echo 'ada ALL=(ALL) {} ALL' > /etc/sudoers.d/ada"
SSHD = "sed -i '1i {}' /etc/ssh/sshd_config && systemctl restart ssh"
ONLY_PASSWORDS = r"PermitRootLogin yes\nPasswordAuthentication yes\nPubkeyAuthentication no"
BECOME = {"ansible_user": "ada", "ansible_become": True}


def logins(lab):
    """Return how to prepare each host, so that the lab's usual login fails, and its variables."""
    jump = " ".join(lab.ssh_command("n1", "-W %h:%p")[1:])
    through_n1 = {"ansible_ssh_extra_args": f"-o 'ProxyCommand=ssh {jump}'"}
    address = lab.variables("n3")["ansible_host"]
    other_port = {"ansible_port": 2222, "ansible_ssh_extra_args": f"-o HostKeyAlias={address}"}
    password = {"ansible_password": "secret", "ansible_ssh_args": "-o PubkeyAuthentication=no"}
    return {
        "n2": (f"{SUDO.format('NOPASSWD:')} && {SSHD.format('AllowUsers ada')}", BECOME),
        "n3": (SSHD.format("Port 2222"), other_port),
        "n4": (SSHD.format(f"AllowUsers root@{lab.variables('n1')['ansible_host']}"), through_n1),
        "n5": (
            f"{SUDO.format('')} && {SSHD.format('AllowUsers ada')}",
            BECOME | {"ansible_become_password": "secret"},
        ),
        "observer1": (f"echo root:secret | chpasswd && {SSHD.format(ONLY_PASSWORDS)}", password),
    }


def test_a_run_passes_with_sudo_another_port_a_jump_host_and_passwords(tmp_path):
    inventory = tmp_path / "inventory"
    (inventory / "host_vars").mkdir(parents=True)
    (inventory / "cluster.yml").write_text(yaml.safe_dump(CLUSTER))
    with deployed(Lab(inventory, tmp_path / "runs")) as lab:
        for host, (prepare, variables) in logins(lab).items():
            lab.on(host, prepare)
            assert lab.on(host, "echo reached", check=False) == ""
            (inventory / f"host_vars/{host}.yml").write_text(yaml.safe_dump(variables))
        no_open_connections = {"ANSIBLE_SSH_CONTROL_PATH": "none"}
        outcome = lab.playbook(
            "run", "-e", f"scenario={HERE / 'scenarios/brief.yml'}", env=no_open_connections
        )
        assert outcome.status == 0, outcome.output[-3000:]
        assert record(lab.newest(), "results.json")["faults"][0]["proved"]
