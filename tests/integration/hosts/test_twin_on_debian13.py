# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin on an ordinary controller: Debian 13 with systemd, cgroup v2, swap, AppArmor and a running Docker.

A user with sudo follows the README. The controller is emulated, so the site is tiny, and no outage is judged.
"""

from __future__ import annotations

import json
import re
import shlex
import shutil
import subprocess
import sys

import pytest
from support import ROOT

sys.path.insert(0, str(ROOT / "tests" / "support"))
import debian13
from emulated_host import powered_on

STEP_S = 2 * 3600
pytestmark = [pytest.mark.lab, pytest.mark.timeout(3 * STEP_S)]

USER = "ada"
SITE = f"/home/{USER}/site"
COLUMNS = "crashed,stopped,paused,restarted,OOM kill,rebooted"
FORWARDING = "/etc/sysctl.d/60-forwarding.conf"
# The profile allows this program nothing, as Ubuntu's allows rsyslogd less than Debian does.
CONFINED = "/usr/local/bin/confined"
FILES = {
    "hosts": "[gate]\ngate1 ansible_host=10.95.0.11\n[web]\nweb1 ansible_host=10.95.0.12\n",
    "site.yml": f"""
- hosts: gate
  gather_facts: false
  tasks:
    - raw: |
        set -e
        install /usr/bin/true {CONFINED}; {CONFINED}
        echo net.ipv4.ip_forward=1 > {FORWARDING}; sysctl -p {FORWARDING}
        cat > /etc/nftables.conf <<END
        table ip gate {{
          chain a {{ type nat hook prerouting priority dstnat; tcp dport 80 dnat to 10.95.0.12; }}
          chain b {{ type nat hook postrouting priority srcnat; ct status dnat masquerade; }}
        }}
        END
        systemctl enable --now nftables
- hosts: all
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/systemd/system/{{{{ unit }}}}.service
        content: |
          [Service]
          ExecStart={{{{ command }}}}
          Restart=on-failure
          [Install]
          WantedBy=multi-user.target
    - systemd_service: {{name: "{{{{ unit }}}}", state: started, enabled: true, daemon_reload: true}}
""",
    "group_vars/gate.yml": "{unit: idle, command: sleep infinity}",
    "group_vars/web.yml": "{unit: pages, command: python3 -m http.server --directory /srv 80}",
    "scenarios/rebooted.yml": """
name: rebooted
system: site
duration: 60s
conditions: [{type: power, action: reboot, nodes: [gate1], at: 5s, for: 5s}]
success_criteria: {recovery_time: 40s}
""",
}
SLOW_MACHINE = "max_rate: 2\nmin_operation_timeout: 5s\nscrape_interval: 10s\n"
BEFORE_THE_BOOT = f"""
useradd --create-home --shell /bin/bash {USER}
echo '{USER} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/{USER}
runuser {USER} -c '{debian13.PYTHON} -m venv ~/testbed'
runuser {USER} -c '~/testbed/bin/pip install -qq --no-index -f {debian13.WHEELS} foundation-testbed'
ln -s ~{USER}/testbed/bin/testbed /usr/local/bin/
cp -r /root/site {SITE}; chown -R {USER}: {SITE}; cd {SITE}
runuser {USER} -c '/usr/local/bin/testbed new site --inventory hosts --load http://10.95.0.11/'
printf '{SLOW_MACHINE}' >> inventories/site/cluster.yml
sed -i '/^longest_outage/d' roles/site/system.yml
~{USER}/testbed/bin/ansible-playbook -i inventories/site {debian13.PROJECT}/tests/support/images.yml
chown -R {USER}: {SITE}
"""
AFTER_THE_BOOT = f"""
fallocate -l 1G /swap; chmod 600 /swap; mkswap -q /swap; swapon /swap
install /usr/bin/true {CONFINED}; echo '{CONFINED} {{}}' | apparmor_parser --replace
modprobe br_netfilter; systemctl start docker
"""


def prepare(root):
    """Create the controller's files, with the user, their installation and site, and the hosts' images."""
    debian13.install(root)
    wheel = [sys.executable, "-m", "pip", "wheel", "-qq", "--no-deps", "--no-build-isolation"]
    subprocess.run([*wheel, f"--wheel-dir={root}{debian13.WHEELS}", ROOT], check=True)
    for name, text in FILES.items():
        (root / "root/site" / name).parent.mkdir(parents=True, exist_ok=True)
        (root / "root/site" / name).write_text(text)
    debian13.inside(root, BEFORE_THE_BOOT, network=True)


def as_user(host, command):
    script = shlex.quote(f"cd {SITE} && {command}")
    return host.attempt(f"runuser --login {USER} --command {script}", STEP_S)


def succeed(host, command):
    done = as_user(host, command)
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout


def records(host, name):
    """Yield the JSON objects in all stored files of a name."""
    text = host.run(f"find {SITE}/runs -name {name} -exec cat {{}} +").strip()
    while text:
        record, end = json.JSONDecoder().raw_decode(text)
        yield record
        text = text[end:].lstrip()


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    """The controller, while its twin is up. Afterwards, `down` must leave nothing."""
    root = tmp_path_factory.mktemp("twin_on_debian13") / "root"
    try:
        prepare(root)
        with powered_on(root, root.parent) as machine:
            machine.run(AFTER_THE_BOOT)
            (rule,) = set(
                re.findall(r"iptables -I FORWARD .*ACCEPT", as_user(machine, "sudo testbed doctor").stdout)
            )
            succeed(machine, f"sudo {rule}")
            before = machine.traces()
            succeed(machine, "sudo testbed up")
            yield machine
            succeed(machine, "sudo testbed down")
            assert machine.traces() - before == set()
    finally:
        shutil.rmtree(root, ignore_errors=True)


def test_the_controller_forwards_swaps_and_confines_a_program_that_runs_freely_in_the_twin(host):
    assert host.run("sysctl -n net.ipv4.ip_forward; swapon --noheadings --show=NAME").split() == [
        "1",
        "/swap",
    ]
    assert host.attempt(CONFINED).returncode != 0
    assert succeed(host, "sudo testbed ssh web1 'sysctl -n net.ipv4.ip_forward'").split() == ["0"]
    succeed(host, f"sudo testbed ssh gate1 {CONFINED}")


def test_each_fault_is_proved_in_the_twin_and_its_copy_and_systemd_sees_the_oom_kills(host):
    succeed(host, f"sudo testbed grid --labs 2 --only '{COLUMNS}'")
    assert len(host.run("journalctl --field UNIT | grep -e -web1.service").split()) == 2
    faults = [fault for results in records(host, "results.json") for fault in results["faults"]]
    assert {fault["type"] for fault in faults if fault["proved"]} == {"process", "pressure", "power"}
    exits = [ended for entry in records(host, "ledger.jsonl") for ended in entry.get("exits", ())]
    assert {ended["id"] for ended in exits if ended["result"] == "oom-kill"} == {
        "idle.service",
        "pages.service",
    }


def test_a_gateway_that_forgets_to_forward_at_boot_fails(host):
    succeed(host, f"sudo testbed ssh gate1 rm {FORWARDING}")
    assert as_user(host, "sudo testbed run rebooted").returncode == 10


def test_all_files_in_the_project_belong_to_the_user(host):
    assert succeed(host, f"test -d runs && find . ! -user {USER}") == ""
