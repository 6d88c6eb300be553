# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The inventory alone decides how a run reaches each host."""

from __future__ import annotations

import contextlib

import pytest
import yaml
from own_project import call
from searching import Searching
from support import HERE, Lab, deployed, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster", "testbed_id": "seslogin", "node_count": 5,
    "subnet": "10.77.112.0/24", "applications": ["etcd"], "image": {"packages": ["sudo"]},
}  # fmt: skip
USER = (
    "useradd -ms /bin/bash ada && cp -r /root/.ssh /home/ada && chown -R ada /home/ada "
    "&& echo ada:secret | chpasswd"
)
SUDO = USER + " && echo 'ada ALL=(ALL) {} ALL' > /etc/sudoers.d/ada"
SSHD = "sed -i '1i {}' /etc/ssh/sshd_config && systemctl restart ssh"
ONLY_PASSWORDS = r"PermitRootLogin yes\nPasswordAuthentication yes\nPubkeyAuthentication no"
MAX_STARTUPS = (
    "sed -i '/^MaxStartups/c MaxStartups {}' /etc/ssh/sshd_config.d/*.conf && systemctl restart ssh"
)
BECOME = {"ansible_user": "ada", "ansible_become": True}
NO_OPEN_CONNECTIONS = {"ANSIBLE_SSH_CONTROL_PATH": "none"}
BRIEF = f"-escenario={HERE / 'scenarios/brief.yml'}"
# Whole and broken lines on both outputs: JSON, a terminal title, and a byte that is not UTF-8.
NOISE = r"""for fd in 1 2; do printf 'Welcome\n{"a": 1}\n\033]0;noise\007\377' >&$fd; done"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("logins")
    (folder / "inventory").mkdir()
    (folder / "inventory/cluster.yml").write_text(yaml.safe_dump(CLUSTER))
    with deployed(Lab(folder / "inventory", folder / "runs")) as lab:
        lab.on("n2", SUDO.format("NOPASSWD:"))
        lab.on("n5", SUDO.format(""))
        yield lab


@pytest.fixture
def lab(cluster):
    """The cluster, without the variables of the last test."""
    yield cluster
    (cluster.inventory / "logins.yml").unlink(missing_ok=True)


def set_variables(lab, **by_host):
    """Replace the variables of logins. In `host_vars`, they would make the next run deploy the system."""
    (lab.inventory / "logins.yml").write_text(yaml.safe_dump({"all": {"hosts": by_host}}))


@contextlib.contextmanager
def first_line(lab, line, **paths):
    """Start a file of each host with a line."""
    for host, path in paths.items():
        lab.on(host, f"cp -p {path} /root/kept && cat - /root/kept > {path}", stdin=f"{line}\n")
    try:
        yield
    finally:
        for host, path in paths.items():
            lab.on(host, f"cp -p /root/kept {path}")


def through(lab, host):
    jump = " ".join(lab.ssh_command(host, "-W %h:%p")[1:])
    return {"ansible_ssh_extra_args": f"-o 'ProxyCommand=ssh {jump}'"}


def assert_passes(lab, playbook, *arguments):
    outcome = lab.playbook(playbook, *arguments, env=NO_OPEN_CONNECTIONS)
    assert outcome.status == 0, outcome.output[-3000:]


def assert_searches(lab, folder):
    with Searching(lab, folder, search={"faults": ["pause"], "max_faults": 1, "episode": "4s"}) as search:
        search.wait_for(
            lambda: any(not each.get("outcome", {}).get("void") for each in search.episodes()), "a pass"
        )
    assert search.process.returncode in (0, 11) and "not restored" not in search.output, search.output


def assert_logs_in_as_ada(lab, *hosts):
    assert all("for ada" in lab.on(host, "journalctl -u ssh --no-pager") for host in hosts)


def test_what_login_scripts_print_disturbs_nothing(lab, tmp_path):
    """The host n5 needs a password, so Ansible runs each of its requests."""
    set_variables(lab, n2=BECOME, n5=BECOME | {"ansible_become_password": "secret"})
    ada, root = "/home/ada/.bashrc", "/root/.bashrc"
    with first_line(lab, NOISE, n1=root, n2=ada, n5=ada, observer1=root):
        assert_passes(lab, "run", BRIEF)
        assert record(lab.newest(), "results.json")["faults"][0]["proved"]
        assert_logs_in_as_ada(lab, "n2", "n5")
        assert_passes(lab, "heal")
        logs = call(tmp_path, "logs", "n1", "-i", str(lab.inventory))
        assert "etcd" in logs and "Welcome" not in logs
        set_variables(lab, n2=BECOME)  # testinfra cannot give sudo a password
        assert_passes(lab, "verify")


@pytest.mark.parametrize("pipelining", [False, True])
def test_run_search_and_heal_work_where_sudo_requires_a_terminal(lab, tmp_path, pipelining):
    ada = BECOME | {"ansible_pipelining": pipelining}
    set_variables(lab, n2=ada, n5=ada | {"ansible_become_password": "secret"})
    with first_line(lab, "Defaults requiretty", n2="/etc/sudoers.d/ada", n5="/etc/sudoers.d/ada"):
        assert "must have a tty" in lab.on("n2", "su ada -c 'sudo -n true' 2>&1", check=False)
        assert_passes(lab, "run", BRIEF)
        assert_passes(lab, "heal")
        set_variables(lab, n2=ada)
        assert_searches(lab, tmp_path)
        assert_passes(lab, "verify")


def test_forks_limits_the_logins_through_a_jump_host_and_dropped_ones_are_repeated(lab):
    set_variables(lab, **dict.fromkeys(("n1", "n2", "n3", "n5", "observer1"), through(lab, "n4")))
    log = "journalctl -u ssh --no-pager"
    lab.on("n4", MAX_STARTUPS.format(2))
    try:
        assert_passes(lab, "run", BRIEF, "--forks=1")
        assert "MaxStartups" not in lab.on("n4", log)
        assert_passes(lab, "run", BRIEF)
        assert_passes(lab, "heal")
        assert "MaxStartups" in lab.on("n4", log)
    finally:
        lab.on("n4", MAX_STARTUPS.format(100))


def logins(lab):
    """Return how to prepare each host, so that the lab's usual login fails, and its variables."""
    address = lab.variables("n3")["ansible_host"]
    other_port = {"ansible_port": 2222, "ansible_ssh_extra_args": f"-o HostKeyAlias={address}"}
    password = {"ansible_password": "secret", "ansible_ssh_args": "-o PubkeyAuthentication=no"}
    return {
        "n2": (SSHD.format("AllowUsers ada"), BECOME),
        "n3": (SSHD.format("Port 2222"), other_port),
        "n4": (SSHD.format(f"AllowUsers root@{lab.variables('n1')['ansible_host']}"), through(lab, "n1")),
        "n5": (SSHD.format("AllowUsers ada"), BECOME | {"ansible_become_password": "secret"}),
        "observer1": (f"echo root:secret | chpasswd && {SSHD.format(ONLY_PASSWORDS)}", password),
    }


def test_a_run_passes_with_sudo_another_port_a_jump_host_and_passwords(lab):
    """This test comes last: the lab's usual logins stay closed."""
    (lab.inventory / "host_vars").mkdir()
    for host, (prepare, variables) in logins(lab).items():
        lab.on(host, prepare)
        assert lab.on(host, "echo reached", check=False) == ""
        (lab.inventory / f"host_vars/{host}.yml").write_text(yaml.safe_dump(variables))
    assert_passes(lab, "run", BRIEF)
    assert record(lab.newest(), "results.json")["faults"][0]["proved"]
