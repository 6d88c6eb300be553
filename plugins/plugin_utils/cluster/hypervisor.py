# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Settings of a remote hypervisor, and the ssh arguments to connect to it and through it. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import Field

from ...module_utils.mistake import Mistake
from ..inputs.hand_written import HandWritten
from .baremetal import Address, Fingerprint, Ssh

# The hypervisor's host and group in the inventory.
HOST, GROUP = "hypervisor", "testbed_hypervisors"
# This ssh runs unattended: it must not ask questions or wait long for an unreachable host.
_ALONE = ("BatchMode=yes", "ConnectTimeout=10")
_CHECKED = ("StrictHostKeyChecking=yes", "ServerAliveInterval=5", "ServerAliveCountMax=3")


class Hypervisor(HandWritten):
    """A remote machine that runs the virtual machines, and how to reach them."""

    address: Address
    """The address of the hypervisor. It must be outside `subnet`, unless `vm.bridge` is given."""
    host_key: Fingerprint | None = None
    """The fingerprint of the hypervisor's ssh key. Any other key is refused."""
    ssh: Ssh = Ssh()
    """How to log in to the hypervisor."""
    known_hosts: Annotated[str, Field(min_length=1)] = "known_hosts"
    """The file with the hypervisor's key."""
    reach: Literal["jump", "direct"] = "jump"
    """Whether the controller connects to the machines through the hypervisor, or directly. `direct` needs
    `vm.bridge`.
    """

    def variables(self, folder: Path) -> dict[str, Any]:
        """Return the hypervisor's variables; `folder` is the inventory's."""
        options = checked_by(self._known_hosts(folder))
        return {
            "ansible_host": self.address,
            "ansible_connection": "ssh",
            "ansible_user": "root",
            **self.ssh.variables(),
            "ansible_python_interpreter": "/usr/bin/python3",
            "ansible_ssh_extra_args": options,
            "ansible_sftp_extra_args": options,
            "ansible_scp_extra_args": options,
            "testbed_known_hosts": str(self._known_hosts(folder)),
            **({"testbed_host_key": self.host_key} if self.host_key else {}),
        }

    def machine_variables(self, folder: Path) -> dict[str, Any]:
        """Return the machines' variables: the host that runs them, and how ssh reaches them."""
        jump = self.jump(folder) if self.reach == "jump" else ""
        ways = ("ansible_ssh_extra_args", "ansible_sftp_extra_args", "ansible_scp_extra_args")
        return {
            "testbed_hypervisor_host": HOST,
            # labs on different hypervisors may use the same addresses, so they must not share connections
            "ansible_control_path": f"%(directory)s/{self.address}-%%C",
            **(dict.fromkeys(ways, jump) if jump else {}),
        }

    def jump(self, folder: Path) -> str:
        """Return the ssh arguments to connect through the hypervisor, quoted for Ansible."""
        variables = self.ssh.variables()
        key = variables.get("ansible_ssh_private_key_file")
        words = [
            "ssh",
            *(
                "-W",
                "%h:%p",
                "-l",
                variables.get("ansible_user", "root"),
                "-p",
                str(variables.get("ansible_port", 22)),
            ),
            *(("-i", _plain(key)) if key else ()),
            # escaped twice: the outer ssh expands % in the command, and the inner one in its option
            *_options(f"UserKnownHostsFile={_plain(_quoted(self._known_hosts(folder)))}", *_CHECKED, *_ALONE),
            self.address,
        ]
        return shlex.join(["-o", f"ProxyCommand={shlex.join(words)}"])

    def _known_hosts(self, folder: Path) -> Path:
        return folder / Path(self.known_hosts).expanduser()


def checked_by(known_hosts: Path) -> str:
    """Return the ssh arguments that accept only host keys from a file, quoted for Ansible."""
    return shlex.join(_options(f"UserKnownHostsFile={_quoted(known_hosts)}", *_CHECKED))


def _options(*options: str) -> Iterator[str]:
    for option in options:
        yield from ("-o", option)


def _plain(word: str) -> str:
    """Return a word with % escaped, so that ssh does not expand it."""
    return word.replace("%", "%%")


def _quoted(path: Path) -> str:
    """Return a path quoted for an ssh option that takes a list of files."""
    escaped = _plain(str(path)).replace("\\", "\\\\").replace('"', '\\"')
    return f'"{escaped}"'


def problems(cluster: Any, hypervisor: Hypervisor) -> Iterator[Mistake]:
    """Yield a mistake for each setting of a `Cluster` that does not work with a remote hypervisor."""
    own = cluster.vm
    if hypervisor.reach == "direct" and own.bridge is None:
        yield Mistake(
            "vm.hypervisor.reach",
            given="'direct' without vm.bridge",
            allowed="'jump', as the lab's own bridge cannot be reached from outside the hypervisor",
        )
    if own.image is not None and not Path(own.image).is_absolute():
        yield Mistake("vm.image", given=repr(own.image), allowed="with vm.hypervisor, an absolute path on it")
    if own.bridge is None and cluster.subnet is not None and hypervisor.address in cluster.subnet:
        yield Mistake(
            "vm.hypervisor.address",
            given=f"{hypervisor.address}, which is in the subnet {cluster.subnet}",
            allowed="an address outside it, as the subnet is reserved for the machines",
        )
    for i, node in enumerate(cluster.nodes):
        if node.name == HOST:
            yield Mistake(
                f"nodes[{i}].name", given=repr(node.name), allowed="a name that is not the hypervisor's"
            )
