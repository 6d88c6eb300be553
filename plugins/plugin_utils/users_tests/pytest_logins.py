# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A plugin for pytest inside the seal: testinfra ignores the `ssh_args` of the user's `ansible.cfg`.

They may name a jump host, and no variable overrides them. The seal gets this file's text, so it imports
nothing of the testbed.
"""

from __future__ import annotations

from testinfra.utils.ansible_runner import AnsibleRunner


def pytest_configure() -> None:
    """Remove the setting from what testinfra has read."""
    settings = AnsibleRunner.get_runner(None).ansible_config
    if settings.has_section("ssh_connection"):
        settings.remove_option("ssh_connection", "ssh_args")
