# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stand-in for sysctl, on a folder that looks like a container's root."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.site_server import machine_network_keys
from ansible_collections.foundation.testbed.plugins.module_utils.linux import sysctl_stand_in
from ansible_collections.foundation.testbed.plugins.module_utils.linux.kernel_settings import (
    COPIES,
    MACHINE_KEYS,
    Kernel,
    is_own,
    key_of,
    name_of,
    parse_assignment,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.stand_ins import copy_kernel_folder
from hypothesis import given
from hypothesis import strategies as st

KEYS = {
    "vm/swappiness": "60",
    "vm/dirty_ratio": "20",
    "fs/protected_symlinks": "0",
    "kernel/core_pattern": "core",
    "kernel/shmmax": "100",
    "net/core/somaxconn": "4096",
    "net/ipv4/tcp_congestion_control": "cubic",
    "net/ipv4/tcp_allowed_congestion_control": "reno cubic",
    "net/netfilter/nf_conntrack_max": "1000",
}


class Container:
    """A container's files, and the calls that have reached its real sysctl."""

    def __init__(self, root):
        self.root = root
        self.kernel = Kernel(root)
        self.real_calls = []
        for key, value in KEYS.items():
            self.write(f"proc/sys/{key}", f"{value}\n")
        self.write("proc/sys/net/core/rmem_max", "212992\n").chmod(0o444)
        self.write(MACHINE_KEYS, json.dumps({"net/core/rmem_max": "212992", "net/core/busy_poll": "0"}))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def sysctl(self, *arguments):
        return sysctl_stand_in.main(arguments, self.kernel, self._real)

    def _real(self, arguments):
        self.real_calls.append(arguments[-1])
        return 0 if key_of(arguments[-1].partition("=")[0]) in KEYS else 1


@pytest.fixture
def node(tmp_path):
    return Container(tmp_path)


@pytest.mark.parametrize(
    "setting",
    [
        "vm.swappiness=1",
        "kernel.core_pattern=|/bin/false a=b",
        "kernel.sysrq=0",
        "net.core.rmem_max=1",
        "net.core.busy_poll=1",
        "net.netfilter.nf_conntrack_max=1",
        "net.ipv4.tcp_congestion_control=bbr",
    ],
)
def test_a_shared_setting_succeeds_is_read_back_and_listed_but_never_written(node, setting, capsys):
    name, _, value = setting.partition("=")
    assert node.sysctl("-q", "-w", setting) == 0
    assert node.sysctl("-e", "-n", name) == 0
    assert capsys.readouterr().out.split() == value.split()
    assert node.kernel.without_effect() == [name]
    assert node.real_calls == []
    assert node.kernel.real_value(key_of(name)) != value


@pytest.mark.parametrize(
    "setting", ["net.core.somaxconn=1", "kernel/shmmax=1", "net.ipv4.tcp_congestion_control=reno"]
)
def test_a_setting_of_the_containers_namespaces_goes_to_the_real_program(node, setting):
    assert node.sysctl(setting) == 0
    assert node.real_calls == [setting]
    assert node.kernel.without_effect() == []


@pytest.mark.parametrize("setting", ["vm.swapiness=1", "net.core.rmem_maxx=1", "vm.swappiness=low", "vm=1"])
def test_a_wrong_key_or_value_still_fails(node, setting):
    assert node.sysctl("-w", setting) == 1
    assert node.kernel.without_effect() == []


def test_a_value_that_the_machine_has_anyway_is_not_listed(node):
    assert node.sysctl("vm.swappiness=1") == node.sysctl("vm.swappiness=60") == 0
    assert node.kernel.without_effect() == []


def test_a_real_value_replaces_one_without_effect(node):
    node.sysctl("net.ipv4.tcp_congestion_control=bbr")
    node.sysctl("net.ipv4.tcp_congestion_control=reno")
    assert node.kernel.without_effect() == []


def test_a_dry_run_remembers_nothing(node):
    assert node.sysctl("--dry-run", "vm.swappiness=1") == 0
    assert node.kernel.remembered() == {}


@pytest.mark.parametrize("form", ["-p {}", "-p{}", "--load={}", "-e -q -p {}", "-qp {}", "-f {}"])
def test_a_file_is_loaded_in_every_form(node, form):
    file = node.write(
        "a.conf", "# a=b\n; c\n\n vm.swappiness = 1 \n-vm.gone=1\nnet.core.somaxconn=2\nvm.dirty_*=3"
    )
    assert node.sysctl(*form.format(file).split()) == 0
    assert node.kernel.remembered() == {"vm/swappiness": "1", "vm/dirty_ratio": "3"}
    assert node.real_calls == ["vm.gone=1", "net.core.somaxconn=2"]


def test_a_file_with_a_wrong_key_fails_after_all_its_lines_and_so_does_a_missing_file(node):
    assert node.sysctl("-p", str(node.write("a.conf", "vm.gone=1\nvm.swappiness=1\n"))) == 1
    assert node.kernel.without_effect() == ["vm.swappiness"]
    assert node.sysctl("-p", str(node.root / "none.conf")) == 1


@pytest.mark.parametrize("at_boot", [True, False])
def test_the_last_file_wins_and_debians_own_settings_are_not_listed(node, at_boot):
    node.write("usr/lib/sysctl.d/99-protect-links.conf", "fs.protected_symlinks = 1\n")
    node.write("usr/lib/sysctl.d/10-a.conf", "vm.dirty_ratio = 1\n")
    node.write("etc/sysctl.d/10-a.conf", "vm.swappiness = 1\n")
    node.write("usr/lib/sysctl.d/20-b.conf", "vm.swappiness = 2\n")
    if at_boot:
        node.kernel.remember_configuration()
    else:
        assert node.sysctl("--system") == 0
    assert node.kernel.remembered() == {"vm/swappiness": "2"}


def test_what_a_boot_skips_is_listed(node):
    node.write("sys/module/br_netfilter/refcnt", "0")
    node.write("etc/modules-load.d/a.conf", "# none\nbr-netfilter\nip_vs\n")
    node.write("etc/fstab", "/swapfile none swap sw 0 0\n# /old none swap sw 0 0\ntmpfs /t tmpfs defaults\n")
    node.write(
        "etc/tmpfiles.d/a.conf", "w /sys/kernel/mm/x - - - - never\nw /proc/sys/net/x - - - - 1\nd /x\n"
    )
    assert node.kernel.without_effect() == ["module ip_vs", "swap /swapfile", "/sys/kernel/mm/x"]


def test_only_a_file_of_the_kernel_that_was_written_is_listed(node, tmp_path):
    original = tmp_path / "mm"
    (original / "transparent_hugepage").mkdir(parents=True)
    for name in ("enabled", "defrag"):
        (original / "transparent_hugepage" / name).write_text("[always] never")
    copy = node.kernel.root / COPIES / "sys/kernel/mm"
    copy_kernel_folder(original, copy)
    (copy / "transparent_hugepage/enabled").write_text("never")
    assert (copy / "transparent_hugepage/defrag").read_text() == "[always] never"
    assert node.kernel.without_effect() == ["/sys/kernel/mm/transparent_hugepage/enabled"]


def test_a_host_without_stand_ins_lists_nothing(node):
    node.write("etc/modules-load.d/a.conf", "ip_vs\n")
    (node.root / MACHINE_KEYS).unlink()
    (node.root / MACHINE_KEYS).parent.rmdir()
    assert node.kernel.without_effect() == []


def test_the_machines_keys_leave_out_interfaces_secrets_and_counters(node):
    node.write("proc/sys/net/ipv4/conf/eth0/forwarding", "1")
    node.write("proc/sys/net/ipv4/tcp_fastopen_key", "secret")
    keys = machine_network_keys(node.root / "proc/sys")
    assert keys == {key: value for key, value in KEYS.items() if key.startswith("net/")}


@given(st.lists(st.from_regex(r"[a-z0-9_.]{1,6}", fullmatch=True), min_size=1, max_size=4))
def test_a_key_and_its_name_convert_into_each_other(parts):
    key = "/".join(["net", *parts])
    assert key_of(name_of(key)) == key_of(key) == key


@given(st.lists(st.sampled_from(["net", "vm", "..", "kernel", "swappiness", "fs", "x"]), max_size=5))
def test_only_keys_that_stay_in_the_network_are_taken_for_its_own(parts):
    if is_own("/".join(parts)):
        assert parts[0] == "net" and ".." not in parts


@given(st.text())
def test_any_line_is_an_assignment_or_nothing(line):
    assignment = parse_assignment(line)
    assert assignment is None or "=" not in assignment.name
