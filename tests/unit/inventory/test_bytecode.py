# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Inside Ansible, the collection's libraries come from Python's bytecode cache."""

from __future__ import annotations

import subprocess
import sys

INSIDE_ANSIBLE = """
from ansible.plugins.loader import init_plugin_loader
init_plugin_loader()
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs import exit_status
from ansible_collections.foundation.testbed.plugins.module_utils import paths
from ansible_collections.foundation.testbed.plugins.callback import verdict
print(*(type(module.__loader__).__name__ == "SourceFileLoader" for module in (exit_status, paths, verdict)))
"""


def test_python_loads_the_libraries_and_ansible_still_loads_the_plugins():
    assert subprocess.check_output([sys.executable, "-c", INSIDE_ANSIBLE], text=True) == "True True False\n"
